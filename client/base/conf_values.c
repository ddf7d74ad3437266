/* conf_values.c - what the values of a configuration may be. */
#include "client/base/conf_values.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS  "0123456789"
#define BLANKS  " \t"

enum { SYNC_MS_MAX = 60000, PASSWD_BYTES_MAX = 4096 };

/* Decimal digits, at least one; *text moves behind them. */
int sherd_conf_parse_digits(const char **text, uint64_t *out)
{
    const char *c = *text;
    uint64_t value = 0;

    if (*c < '0' || *c > '9') return -EINVAL;
    for (; *c >= '0' && *c <= '9'; c++) {
        if (__builtin_mul_overflow(value, 10, &value)) return -ERANGE;
        if (__builtin_add_overflow(value, (uint64_t)(*c - '0'), &value)) return -ERANGE;
    }
    *text = c;
    *out = value;
    return 0;
}

int sherd_parse_code(const char *text, unsigned *k, unsigned *m)
{
    uint64_t data = 0, parity = 0;

    if (sherd_conf_parse_digits(&text, &data) != 0 || *text++ != '+') return -EINVAL;
    if (sherd_conf_parse_digits(&text, &parity) != 0 || *text != '\0') return -EINVAL;
    if (data < 1 || data > SHERD_SLOTS_MAX || parity > SHERD_SLOTS_MAX - data) return -EINVAL;
    *k = (unsigned)data;
    *m = (unsigned)parity;
    return 0;
}

/* ---- Sizes and durations ---- */

struct unit {
    const char *names; /* each one is followed by a space */
    uint64_t factor;
};

/* Formatted by hand: one unit a line. */
/* clang-format off */
static const struct unit size_units[] = {
    {"b byte bytes ", 1},
    {"k kb ki kib ", UINT64_C(1) << 10},
    {"m mb mi mib ", UINT64_C(1) << 20},
    {"g gb gi gib ", UINT64_C(1) << 30},
    {"t tb ti tib ", UINT64_C(1) << 40},
    {NULL, 0},
};

static const struct unit duration_units[] = {
    {"ms msec millisecond milliseconds ", 1},
    {"s sec secs second seconds ", 1000},
    {"m min mins minute minutes ", UINT64_C(60) * 1000},
    {"h hr hrs hour hours ", UINT64_C(3600) * 1000},
    {"d day days ", UINT64_C(24) * 3600 * 1000},
    {"w week weeks ", UINT64_C(7) * 24 * 3600 * 1000},
    {NULL, 0},
};
/* clang-format on */

/* The factor of the unit with this name, or 0 if there is none. */
static uint64_t factor_of(const struct unit *units, const char *name, size_t size)
{
    for (; units->names != NULL; units++)
        for (const char *known = units->names; *known != '\0'; known = strchr(known, ' ') + 1)
            if (strncasecmp(known, name, size) == 0 && known[size] == ' ') return units->factor;
    return 0;
}

/* A number and its unit, such as "1.5 GiB". */
struct quantity {
    uint64_t whole;
    const char *decimals, *unit;
    size_t decimal_count, unit_size; /* 0: there are none */
};

/* Moves *text behind the quantity and the blanks around it. 0, -EINVAL or -ERANGE. */
static int read_quantity(const char **text, struct quantity *out)
{
    const char *c = *text + strspn(*text, BLANKS);
    int rc;

    *out = (struct quantity){0};
    if (*c == '+') c++;
    rc = *c == '.' ? 0 : sherd_conf_parse_digits(&c, &out->whole);
    if (rc != 0) return rc;
    if (*c == '.') {
        out->decimals = ++c;
        out->decimal_count = strspn(c, DIGITS);
        if (out->decimal_count == 0) return -EINVAL;
        c += out->decimal_count;
    }
    out->unit = c + strspn(c, BLANKS);
    out->unit_size = strspn(out->unit, LETTERS);
    c = out->unit + out->unit_size;
    *text = c + strspn(c, BLANKS);
    return 0;
}

/* Adds the quantity times `factor` to *sum, rounded up, because zero often means "unlimited" or
 * "never". A factor of 0 stands for an unknown unit. 0, -EINVAL or -ERANGE. */
static int add_quantity(const struct quantity *q, uint64_t factor, uint64_t *sum)
{
    uint64_t fraction = 0, value = 0;

    if (factor == 0) return -EINVAL;
    for (size_t i = q->decimal_count; i-- > 0;)
        fraction = (fraction + (uint64_t)(q->decimals[i] - '0') * factor + 9) / 10;
    if (factor == 1 && fraction != 0) return -EINVAL; /* the unit was probably left out */
    if (__builtin_mul_overflow(q->whole, factor, &value) ||
        __builtin_add_overflow(value, fraction, &value) || __builtin_add_overflow(*sum, value, sum))
        return -ERANGE;
    return 0;
}

int sherd_parse_size(const char *text, uint64_t *bytes)
{
    struct quantity q;
    uint64_t sum = 0;
    int rc = read_quantity(&text, &q);

    if (rc != 0) return rc;
    if (*text != '\0') return -EINVAL;
    rc = add_quantity(&q, q.unit_size > 0 ? factor_of(size_units, q.unit, q.unit_size) : 1, &sum);
    if (rc == 0) *bytes = sum;
    return rc;
}

int sherd_parse_duration(const char *text, uint64_t bare_ms, uint64_t *ms)
{
    uint64_t sum = 0;

    do {
        struct quantity q;
        int rc = read_quantity(&text, &q);
        if (rc != 0) return rc;
        if (q.unit_size == 0 && *text != '\0') return -EINVAL;
        /* To many programs, "M" is a month. Taken for a minute, it would make values expire. */
        if (q.unit_size == 1 && q.unit[0] == 'M') return -EINVAL;
        rc = add_quantity(
            &q, q.unit_size > 0 ? factor_of(duration_units, q.unit, q.unit_size) : bare_ms, &sum);
        if (rc != 0) return rc;
        bare_ms = 0; /* "1h30" is ambiguous */
    } while (*text != '\0');
    *ms = sum;
    return 0;
}

/* ---- Paths ---- */

/* The home folder of `user`, or of this process if that is "". NULL if it is not known. */
static const char *home_of(const char *user, char *buffer, size_t size)
{
    const char *home = getenv("HOME");
    struct passwd entry, *found = NULL;

    if (user[0] != '\0')
        getpwnam_r(user, &entry, buffer, size, &found);
    else if (home != NULL && home[0] == '/')
        return home;
    else
        getpwuid_r(geteuid(), &entry, buffer, size, &found);
    return found != NULL && found->pw_dir[0] == '/' ? found->pw_dir : NULL;
}

int sherd_expand_home(const char *path, char *out, size_t size)
{
    char user[LOGIN_NAME_MAX], buffer[PASSWD_BYTES_MAX];
    const char *home = "";

    if (path[0] == '~') {
        size_t user_size = strcspn(++path, "/");
        snprintf(user, sizeof(user), "%.*s", (int)user_size, path);
        home = home_of(user, buffer, sizeof(buffer));
        path += user_size;
    }
    if (home == NULL) return -ENOENT;
    return (size_t)snprintf(out, size, "%s%s", home, path) < size ? 0 : -ENAMETOOLONG;
}

/* ---- The values of single options ---- */

bool sherd_conf_is_code(const char *text)
{
    unsigned k, m;
    return sherd_parse_code(text, &k, &m) == 0;
}

bool sherd_conf_is_name(const char *text)
{
    size_t size = strlen(text);
    return size > 0 && size < SHERD_CONF_CLUSTER_BYTES_MAX &&
           strspn(text, LETTERS DIGITS "._-") == size;
}

bool sherd_conf_is_zone(const char *text)
{
    size_t size = strlen(text);
    return size < SHERD_ZONE_BYTES_MAX && strspn(text, LETTERS DIGITS "._-/") == size;
}

bool sherd_conf_is_path(const char *text) { return strlen(text) < SHERD_CONF_PATH_BYTES_MAX; }

bool sherd_conf_is_secret(const char *text)
{
    return strlen(text) >= SHERD_CONF_SECRET_BYTES_MIN && sherd_conf_is_path(text);
}

bool sherd_conf_is_security(const char *text)
{
    return strcasecmp(text, "curve") == 0 || strcasecmp(text, "none") == 0;
}

bool sherd_conf_is_folder(const char *text) { return *text != '\0' && sherd_conf_is_path(text); }

/* The resolver would take 10.0.0.010 for 10.0.0.8. */
static bool is_octal(const char *host, size_t size)
{
    if (strspn(host, DIGITS ".") < size) return false;
    for (size_t i = 0; i + 1 < size; i++)
        if (host[i] == '0' && host[i + 1] != '.' && (i == 0 || host[i - 1] == '.')) return true;
    return false;
}

static bool is_port(const char *text)
{
    uint64_t port = 0;
    return sherd_conf_parse_digits(&text, &port) == 0 && *text == '\0' && port >= 1 &&
           port <= UINT16_MAX;
}

/* tcp://host:port; the host is a name, an IPv4 address, or an IPv6 address in brackets. */
bool sherd_conf_is_endpoint(const char *text)
{
    static const char scheme[] = "tcp://";
    size_t size;

    if (strlen(text) >= SHERD_ENDPOINT_BYTES_MAX) return false;
    if (strncmp(text, scheme, sizeof(scheme) - 1) != 0) return false;
    text += sizeof(scheme) - 1;
    if (*text == '[') {
        size = strspn(text + 1, DIGITS "abcdefABCDEF:.");
        if (size == 0 || text[1 + size] != ']') return false;
        text += size + 2;
    } else {
        size = strspn(text, LETTERS DIGITS ".-_");
        if (size == 0 || is_octal(text, size)) return false;
        text += size;
    }
    return *text == ':' && is_port(text + 1);
}

/* Appends one URL of `size` bytes to the list. The port is etcd's own unless one is given. */
static int add_url(const char *url, size_t size, char list[SHERD_CONF_PATH_BYTES_MAX])
{
    const char *scheme = strncasecmp(url, "https://", 8) == 0 ? "https://" : "http://";
    size_t skipped = strlen(scheme), used = strlen(list);
    char endpoint[2 * SHERD_ENDPOINT_BYTES_MAX];

    if (url[size - 1] == '/') size--;
    if (size <= skipped || size >= SHERD_ENDPOINT_BYTES_MAX ||
        strncasecmp(url, scheme, skipped) != 0)
        return -EINVAL;
    url += skipped;
    size -= skipped;

    bool has_port = url[size - 1] != ']' && memchr(url, ':', size) != NULL;
    snprintf(endpoint, sizeof(endpoint), "tcp://%.*s%s", (int)size, url, has_port ? "" : ":2379");
    if (!sherd_conf_is_endpoint(endpoint)) return -EINVAL;
    used += (size_t)snprintf(list + used, SHERD_CONF_PATH_BYTES_MAX - used, "%s%s%s",
                             used > 0 ? "," : "", scheme, endpoint + strlen("tcp://"));
    return used < SHERD_CONF_PATH_BYTES_MAX ? 0 : -EINVAL;
}

int sherd_conf_parse_urls(const char *text, char out[SHERD_CONF_PATH_BYTES_MAX])
{
    out[0] = '\0';
    while (*(text += strspn(text, "," BLANKS)) != '\0') {
        size_t size = strcspn(text, "," BLANKS);

        if (add_url(text, size, out) != 0) return -EINVAL;
        text += size;
    }
    return 0;
}

bool sherd_conf_is_keeper(const char *text)
{
    return *text == '\0' || sherd_conf_is_endpoint(text);
}

const char *sherd_conf_store_of(const char *text)
{
    if (strcasecmp(text, "disk") == 0 || strcasecmp(text, "lmdb") == 0) return "lmdb";
    return strcasecmp(text, "memory") == 0 ? "memory" : NULL;
}

bool sherd_conf_is_store(const char *text) { return sherd_conf_store_of(text) != NULL; }

/* "always": 0; "100ms": 100. */
int sherd_conf_parse_sync(const char *text, uint32_t *ms)
{
    uint64_t value = 0;

    *ms = 0;
    if (strcasecmp(text, "always") == 0) return 0;
    if (sherd_parse_duration(text, 0, &value) != 0) return -EINVAL;
    if (value < 1 || value > SYNC_MS_MAX) return -EINVAL;
    *ms = (uint32_t)value;
    return 0;
}

bool sherd_conf_is_sync(const char *text)
{
    uint32_t ms;
    return sherd_conf_parse_sync(text, &ms) == 0;
}

int sherd_conf_parse_address(const char *text, char out[SHERD_CONF_ADDRESS_BYTES_MAX])
{
    struct in6_addr unused;

    if (strcasecmp(text, "localhost") == 0) text = "127.0.0.1";
    if (strcmp(text, "*") == 0) text = "0.0.0.0";

    size_t size = strlen(text);
    bool has_brackets = size > 2 && text[0] == '[' && text[size - 1] == ']';

    if (size >= SHERD_CONF_ADDRESS_BYTES_MAX) return -EINVAL;
    snprintf(out, SHERD_CONF_ADDRESS_BYTES_MAX, "%.*s", (int)(has_brackets ? size - 2 : size),
             has_brackets ? text + 1 : text);
    if (inet_pton(AF_INET6, out, &unused) == 1) return 0;
    return !has_brackets && inet_pton(AF_INET, out, &unused) == 1 ? 0 : -EINVAL;
}

bool sherd_conf_is_address(const char *text)
{
    char address[SHERD_CONF_ADDRESS_BYTES_MAX];
    return sherd_conf_parse_address(text, address) == 0;
}

bool sherd_conf_is_log_format(const char *text)
{
    return strcasecmp(text, "text") == 0 || strcasecmp(text, "json") == 0;
}

bool sherd_conf_take_folder(const char **list, char out[SHERD_CONF_PATH_BYTES_MAX])
{
    const char *start = *list + strspn(*list, ", \t\r\n");
    size_t size = strcspn(start, ",");

    *list = start + size;
    while (size > 0 && strchr(" \t\r\n", start[size - 1]))
        size--;
    memcpy(out, start, size);
    out[size] = '\0';
    return size > 0;
}

bool sherd_conf_is_folders(const char *text)
{
    char folder[SHERD_CONF_PATH_BYTES_MAX];

    if (!sherd_conf_is_path(text)) return false;
    while (sherd_conf_take_folder(&text, folder))
        if (folder[0] != '/') return false;
    return true;
}
