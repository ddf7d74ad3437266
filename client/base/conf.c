/* conf.c - the only file that knows libconfuse.
 *
 * libconfuse has one lexer a process, and its error callback takes no argument of ours: so one load
 * runs at a time, and what it needs is in `current`. The lexer also calls exit() on a file that it
 * cannot read, and stays inside a string that never ends, into the next load: read_text() lets
 * through only what cannot make it do so. */
#include "client/base/conf.h"

#include <confuse.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/conf_settings.h"
#include "client/base/conf_values.h"

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

enum {
    FILE_BYTES_MAX = 1 << 20,
    INCLUDE_DEPTH_MAX = 8,
    PATH_BYTES_MAX = 4096,
    MOVE_AFTER_MS = 10 * 60 * 1000,
};

struct load {
    const struct sherd_conf_source *source;
    const char *origin; /* of the override that is being applied, or NULL */
    char *error;
    size_t error_size;
    char folder[PATH_BYTES_MAX]; /* of the first file: includes are relative to it */
    unsigned depth;              /* files open */
    bool no_memory;              /* in an include: libconfuse knows only that it failed */
};

/* libconfuse has one lexer for the whole process, which may hold several copies of this file: in a
 * program, in libsherd and in libsherd-node. The lock is exported, so that they all share one. */
__attribute__((visibility("default"))) pthread_mutex_t sherd_conf_lock = PTHREAD_MUTEX_INITIALIZER;
static struct load *current; /* under that lock */

/* ---- Options: one row each, checked while their line is known ---- */

#define ENDPOINT "tcp://host:port, in quotes, with a port from 1 to 65535 and no leading zeros"
#define ADDRESS  "an IP address without a port, such as 127.0.0.1, 0.0.0.0 or ::"

static bool is_true(const char *text) { return cfg_parse_boolean(text) == 1; }

static bool is_boolean(const char *text) { return cfg_parse_boolean(text) >= 0; }

/* Formatted by hand: clang-format would align the columns beyond 100. */
/* clang-format off */
static const struct rule {
    const char *path;
    bool (*is_good)(const char *text); /* NULL: a number, min..max */
    const char *must_be;
    long min, max;
} rules[] = {
    {"cluster", sherd_conf_is_name, "1 to 63 letters, digits, '.', '_' or '-'", 0, 0},
    {"code", sherd_conf_is_code, "\"K+M\", in quotes, with 1 <= K and K + M <= 32", 0, 0},
    {"keeper", sherd_conf_is_keeper, ENDPOINT ", or \"\" for none", 0, 0},
    {"partitions", NULL, NULL, 1, SHERD_DEFAULT_PARTITIONS},
    {"straggler_ms", NULL, NULL, 1, 60000},
    {"security", sherd_conf_is_security, "\"curve\" or \"none\"", 0, 0},
    {"credential", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"tls_cert_path", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"tls_key_path", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"jwks_path", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"oidc_issuer", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"jwt_audience", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"self", NULL, NULL, 0, SHERD_NODES_MAX - 1},
    {"keeper_dir", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"etcd_ca_path", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"etcd_cert_path", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"etcd_key_path", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"etcd_user", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"origin_dirs", sherd_conf_is_folders, "full paths with commas, up to 1023 bytes in all", 0, 0},
    {"origin_credentials", sherd_conf_is_path, "shorter than 1024 bytes", 0, 0},
    {"state_dir", sherd_conf_is_folder, "a path of 1 to 1023 bytes", 0, 0},
    {"store", sherd_conf_is_store, "\"disk\" (or \"lmdb\") or \"memory\"", 0, 0},
    {"save_memory", is_boolean, "true or false", 0, 0},
    {"sync", sherd_conf_is_sync, "\"always\", or a duration from \"1ms\" to \"60s\"", 0, 0},
    {"vacate_after_ms", NULL, NULL, 1000, 7L * 24 * 3600 * 1000},
    {"log_format", sherd_conf_is_log_format, "text or json", 0, 0},
    {"metrics_port", NULL, NULL, 0, UINT16_MAX},
    {"metrics_address", sherd_conf_is_address, ADDRESS, 0, 0},
    {"node|endpoint", sherd_conf_is_endpoint, ENDPOINT, 0, 0},
    {"node|zone", sherd_conf_is_zone, "at most 31 letters, digits, '.', '_', '-' or '/'", 0, 0},
    {"node|weight", NULL, NULL, 1, SHERD_CONF_WEIGHT_MAX},
};
/* clang-format on */

static const struct rule *rule_of(const char *option)
{
    for (size_t i = 0; i < LEN(rules); i++) {
        const char *bar = strchr(rules[i].path, '|');
        if (strcmp(option, bar != NULL ? bar + 1 : rules[i].path) == 0) return &rules[i];
    }
    return NULL; /* unreachable: only options with a rule are given this check */
}

/* Always decimal: libconfuse would take node 010 for node 8. */
static int parse_number(cfg_t *cfg, cfg_opt_t *option, const char *text, void *out)
{
    char *end = NULL;

    *(long *)out = strtol(text, &end, 10); /* what is too large is so for its rule, too */
    if (end != text && *end == '\0') return 0;
    cfg_error(cfg, "%s = %.80s: must be a decimal number", cfg_opt_name(option), text);
    return -1;
}

static int parse_milliseconds(cfg_t *cfg, cfg_opt_t *option, const char *text, void *out)
{
    uint64_t ms = 0;

    if (sherd_parse_duration(text, 1, &ms) == 0 && ms <= LONG_MAX) {
        *(long *)out = (long)ms;
        return 0;
    }
    cfg_error(cfg, "%s = %.80s: must be milliseconds, or a duration such as 30s or 10min",
              cfg_opt_name(option), text);
    return -1;
}

static int check_option(cfg_t *cfg, cfg_opt_t *option)
{
    const char *name = cfg_opt_name(option);
    const struct rule *rule = rule_of(name);

    if (rule == NULL) return -1;
    if (rule->is_good == NULL) {
        long number = cfg_opt_getnint(option, 0);
        if (number >= rule->min && number <= rule->max) return 0;
        cfg_error(cfg, "%s = %ld: must be %ld to %ld", name, number, rule->min, rule->max);
    } else {
        const char *text = cfg_opt_getnstr(option, 0);
        if (text != NULL && rule->is_good(text)) return 0;
        cfg_error(cfg, "%s = \"%.80s\": must be %s", name, text ? text : "", rule->must_be);
    }
    return -1;
}

static int check_setting(cfg_t *cfg, cfg_opt_t *option)
{
    const char *text = cfg_opt_getnstr(option, 0), *name = cfg_opt_name(option);
    enum sherd_setting_id id = sherd_setting_find(name);
    uint64_t value;

    if (text != NULL && sherd_setting_parse(id, text, &value) == 0) return 0;
    cfg_error(cfg, "%s = \"%.80s\": must be %s", name, text ? text : "", sherd_setting_must_be(id));
    return -1;
}

/* Unlike check_option(), it never repeats the value. */
static int check_secret(cfg_t *cfg, cfg_opt_t *option)
{
    const char *text = cfg_opt_getnstr(option, 0), *name = cfg_opt_name(option);
    size_t size_min = strcmp(name, "jwt_secret") == 0 ? SHERD_CONF_SECRET_BYTES_MIN : 1;
    struct stat file;

    if (text != NULL && *text == '\0') return 0;
    if (text == NULL || strlen(text) < size_min || !sherd_conf_is_path(text))
        cfg_error(cfg, "%s must have %zu to 1023 characters", name, size_min);
    else if (current->origin == NULL && stat(cfg->filename, &file) == 0 && (file.st_mode & S_IROTH))
        cfg_error(cfg, "every user of this machine can read %s here; chmod 600 this file", name);
    else
        return 0;
    return -1;
}

/* It does not repeat the value either, because a URL can hold a password. */
static int check_etcd(cfg_t *cfg, cfg_opt_t *option)
{
    const char *text = cfg_opt_getnstr(option, 0);
    char urls[SHERD_CONF_PATH_BYTES_MAX];

    if (text != NULL && sherd_conf_parse_urls(text, urls) == 0) return 0;
    cfg_error(cfg, "etcd must be URLs such as \"https://host:2379\", in one pair of quotes and "
                   "separated by commas, without a path or a user (see etcd_user)");
    return -1;
}

/* The title of a node section: its id, written in one way only, so that equal ids are equal titles
 * and libconfuse finds those that are there twice. */
static int node_id(cfg_t *node, uint16_t *id)
{
    const char *title = cfg_title(node);
    uint64_t value = 0;

    if (title == NULL || (title[0] == '0' && title[1] != '\0')) return -EINVAL;
    if (sherd_conf_parse_digits(&title, &value) != 0 || *title != '\0') return -EINVAL;
    if (value >= SHERD_NODES_MAX) return -EINVAL;
    *id = (uint16_t)value;
    return 0;
}

/* Called at the closing brace of a node. */
static int check_node(cfg_t *cfg, cfg_opt_t *option)
{
    unsigned last = cfg_opt_size(option) - 1;
    cfg_t *node = cfg_opt_getnsec(option, last);
    const char *endpoint = cfg_getstr(node, "endpoint");
    uint16_t id = 0;

    if (node_id(node, &id) != 0) {
        cfg_error(cfg, "node %.40s: the id must be 0 to %d", cfg_title(node), SHERD_NODES_MAX - 1);
        return -1;
    }
    if (*endpoint == '\0') {
        cfg_error(cfg, "node %u: endpoint is missing", (unsigned)id);
        return -1;
    }
    for (unsigned i = 0; i < last; i++) {
        cfg_t *other = cfg_opt_getnsec(option, i);
        if (strcmp(endpoint, cfg_getstr(other, "endpoint")) != 0) continue;
        cfg_error(cfg, "node %u: node %s has the same endpoint, %s", (unsigned)id, cfg_title(other),
                  endpoint);
        return -1;
    }
    return 0;
}

/* Returns the option or variable that overrides the setting, or NULL. */
static const char *origin_of(const char *setting)
{
    for (size_t i = 0; i < current->source->override_count; i++)
        if (strcmp(current->source->overrides[i].setting, setting) == 0)
            return current->source->overrides[i].origin;
    return NULL;
}

/* Makes the next error name what overrides the setting. Returns false if nothing does. */
static bool blame(const char *setting)
{
    current->origin = origin_of(setting);
    return current->origin != NULL;
}

/* True if a file or an override gave the option a value, even one that equals its default. */
static bool is_set(cfg_t *cfg, const char *name)
{
    return (cfg_getopt(cfg, name)->flags & CFGF_MODIFIED) != 0;
}

/* Its text has been checked. */
static uint64_t setting_of(cfg_t *cfg, enum sherd_setting_id id)
{
    const char *name = sherd_setting_name(id);
    uint64_t value = sherd_setting_default(id);

    if (is_set(cfg, name)) sherd_setting_parse(id, cfg_getstr(cfg, name), &value);
    return value;
}

/* The number of copies that stands in for `code`, or 0. An override of `code` replaces the file's
 * replication_factor, as one of replication_factor replaces the file's code. */
static unsigned copies_of(cfg_t *cfg)
{
    if (origin_of("code") && !origin_of("replication_factor")) return 0;
    return (unsigned)setting_of(cfg, SHERD_SETTING_REPLICATION_FACTOR);
}

static void code_of(cfg_t *cfg, unsigned *k, unsigned *m)
{
    *k = 1;
    *m = copies_of(cfg) - 1;
    if (copies_of(cfg) == 0) sherd_parse_code(cfg_getstr(cfg, "code"), k, m);
}

static int check_code(cfg_t *cfg, unsigned node_count)
{
    unsigned copies = copies_of(cfg), k = 0, m = 0;
    bool is_one_source = !origin_of("code") == !origin_of("replication_factor");

    sherd_parse_code(cfg_getstr(cfg, "code"), &k, &m);
    if (copies != 0 && is_set(cfg, "code") && is_one_source && (k != 1 || m != copies - 1)) {
        blame("replication_factor");
        cfg_error(cfg, "replication_factor = %u means the code 1+%u, but code is %u+%u: keep one",
                  copies, copies - 1, k, m);
        return -EINVAL;
    }
    code_of(cfg, &k, &m);
    if (node_count >= k + m) return 0;
    if (!blame(copies != 0 ? "replication_factor" : "code")) blame("nodes");
    if (copies != 0)
        cfg_error(cfg, "replication_factor = %u needs at least %u nodes, there are %u", copies,
                  copies, node_count);
    else
        cfg_error(cfg, "code %u+%u needs at least %u nodes, there are %u", k, m, k + m, node_count);
    return -EINVAL;
}

/* What concerns more than one option. */
static int check_whole(cfg_t *cfg)
{
    unsigned count = cfg_size(cfg, "node");
    uint16_t id = 0;

    for (unsigned i = 0; i < count; i++) {
        if (node_id(cfg_getnsec(cfg, "node", i), &id) == 0 && id < count) continue;
        cfg_error(cfg, "node %u: the ids of %u nodes must be 0 to %u", (unsigned)id, count,
                  count - 1);
        return -EINVAL;
    }
    for (unsigned i = 0; i < count; i++) {
        cfg_t *node = cfg_getnsec(cfg, "node", i);
        if (strcmp(cfg_getstr(node, "endpoint"), cfg_getstr(cfg, "keeper")) != 0) continue;
        if (!blame("keeper")) blame("nodes");
        cfg_error(cfg, "keeper: node %s has the same endpoint; it needs a port of its own",
                  cfg_title(node));
        return -EINVAL;
    }
    if (check_code(cfg, count) != 0) return -EINVAL;
    if (cfg_getint(cfg, "self") >= (long)count) {
        if (blame("self"))
            cfg_error(cfg, "there are nodes 0 to %u, and no node %ld", count - 1,
                      cfg_getint(cfg, "self"));
        else
            cfg_error(cfg, "self = %ld: there is no such node", cfg_getint(cfg, "self"));
        return -EINVAL;
    }
    return 0;
}

/* ---- Overrides ---- */

const char *sherd_conf_setting_at(size_t index)
{
    static const char *const without_rule[] = {"nodes", "jwt_secret", "etcd", "etcd_password"};

    _Static_assert(LEN(rules) + SHERD_SETTINGS + LEN(without_rule) <= SHERD_CONF_SETTINGS_MAX,
                   "too many settings");
    for (size_t i = 0; i < LEN(rules); i++)
        if (strchr(rules[i].path, '|') == NULL && index-- == 0) return rules[i].path;
    if (index < SHERD_SETTINGS) return sherd_setting_name((enum sherd_setting_id)index);
    index -= SHERD_SETTINGS;
    return index < LEN(without_rule) ? without_rule[index] : NULL;
}

/* Parses and checks the value as if it stood in a file. */
static bool set_value(cfg_t *cfg, const char *name, const char *value)
{
    cfg_opt_t *option = cfg_getopt(cfg, name);

    return option != NULL && cfg_setopt(cfg, option, value) != NULL &&
           option->validcb(cfg, option) == 0;
}

/* `text` is "HOST:PORT" or an endpoint, and perhaps ";zone=NAME" and ";weight=N". */
static bool add_node(cfg_t *cfg, char *text)
{
    char title[16], endpoint[2 * SHERD_ENDPOINT_BYTES_MAX];
    const char *address = strsep(&text, ";");

    snprintf(title, sizeof(title), "%u", cfg_size(cfg, "node"));
    snprintf(endpoint, sizeof(endpoint), "%s%s", strstr(address, "://") ? "" : "tcp://", address);

    cfg_t *node = cfg_addtsec(cfg, "node", title);
    if (node == NULL || !set_value(node, "endpoint", endpoint)) return false;
    while (text != NULL) {
        char *value = strsep(&text, ";");
        const char *name = strsep(&value, "=");

        if (value == NULL || (strcasecmp(name, "zone") != 0 && strcasecmp(name, "weight") != 0)) {
            cfg_error(cfg, "after ';' comes zone=NAME or weight=N, not '%.80s'", name);
            return false;
        }
        if (!set_value(node, name, value)) return false;
    }
    return check_node(cfg, cfg_getopt(cfg, "node")) == 0;
}

static int set_nodes(cfg_t *cfg, const char *list)
{
    char *copy = strdup(list), *rest = copy;
    bool is_good = true;

    if (copy == NULL) return -ENOMEM;
    while (cfg_size(cfg, "node") > 0)
        cfg_rmnsec(cfg, "node", 0);
    while (is_good && rest != NULL) {
        char *text = strsep(&rest, ", \t\r\n");
        if (*text != '\0') is_good = add_node(cfg, text);
    }
    free(copy);
    return is_good ? 0 : -EDOM;
}

/* Applies the overrides to what the file has set, and checks the result. */
static int finish(cfg_t *cfg)
{
    const struct sherd_conf_source *source = current->source;
    int rc = 0;

    for (size_t i = 0; i < source->override_count && rc == 0; i++) {
        const struct sherd_conf_override *override = &source->overrides[i];

        current->origin = override->origin;
        if (strcmp(override->setting, "nodes") == 0)
            rc = set_nodes(cfg, override->value);
        else if (!set_value(cfg, override->setting, override->value))
            rc = -EDOM;
    }
    current->origin = NULL;
    return rc != 0 || source->is_partial ? rc : check_whole(cfg);
}

/* ---- Files ---- */

/* Keeps the first error, in one line without control characters. */
__attribute__((format(printf, 1, 0))) static void keep_error(const char *format, va_list args)
{
    if (current->error_size == 0 || current->error[0] != '\0') return;
    vsnprintf(current->error, current->error_size, format, args);
    for (char *c = current->error; *c != '\0'; c++)
        if (iscntrl((unsigned char)*c)) *c = '?';
}

__attribute__((format(printf, 1, 2))) static void fail(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    keep_error(format, args);
    va_end(args);
}

static void on_error(cfg_t *cfg, const char *format, va_list args)
{
    char what[512];

    vsnprintf(what, sizeof(what), format, args);
    if (current->origin != NULL)
        fail("%s: %s", current->origin, what);
    else
        fail("%s:%d: %s", cfg->filename ? cfg->filename : "?", cfg->line, what);
}

/* What is wrong with `c`, the character before `next`, in a line of which `quote` is open. */
static const char *fault_of(char c, char next, char quote)
{
    if (c == '\n' && quote) return "a string must end on the line on which it begins";
    if ((unsigned char)c < ' ' && !strchr("\t\r\n", c)) return "a control character";
    if (c == '\0' || c == 127) return "a control character";
    if (c == '\\') return "a backslash: there are no escape sequences";
    if (c == '#' && !quote)
        return "a '#' in a word: quote the value, or put a blank before the comment";
    if (c == '$') return "a '$': there are no variables";
    if (c == '/' && (next == '/' || next == '*') && !quote)
        return "'//' outside of quotes: endpoints need quotes, comments begin with '#'";
    return NULL;
}

static bool is_within_word(const char *text, size_t at, size_t size)
{
    return at > 0 && !strchr(" \t\r\n\"'{})", text[at - 1]) && at + 1 < size &&
           !strchr(" \t\r\n", text[at + 1]);
}

/* Blanks a byte order mark, and makes a line that ends in a lone CR end in LF. */
static void normalize_lines(char *text, size_t size)
{
    if (strncmp(text, "\xef\xbb\xbf", 3) == 0) memset(text, ' ', 3);
    for (size_t i = 0; i < size; i++)
        if (text[i] == '\r' && text[i + 1] != '\n') text[i] = '\n';
}

/* Turns an unquoted "64 MiB" at `value` into "64MiB ", because libconfuse would take the unit for
 * the name of the next option. */
static void join_unit(char *value)
{
    char *number = value + strspn(value, " \t"), *gap = number + strspn(number, "0123456789.");
    size_t gap_size = strspn(gap, " \t"), unit_size = strcspn(gap + gap_size, " \t\r\n#}");
    char joined[64];
    uint64_t unused = 0;

    if (gap == number || !isalpha((unsigned char)gap[gap_size])) return;
    snprintf(joined, sizeof(joined), "1%.*s", (int)unit_size, gap + gap_size);
    if (sherd_parse_size(joined, &unused) != 0 && sherd_parse_duration(joined, 0, &unused) != 0)
        return;
    memmove(gap, gap + gap_size, unit_size);
    memset(gap + unit_size, ' ', gap_size);
}

/* True if what follows an '=' is the next option, which libconfuse would take for the value. */
static bool lacks_value(const char *rest)
{
    rest += strspn(rest, " \t\r\n");
    rest += strcspn(rest, " \t\r\n=\"'#");
    return rest[strspn(rest, " \t")] == '=';
}

/* Names the first thing in `text` that would leave libconfuse's lexer in the middle of a token, and
 * blanks the comments: it counts their lines wrongly. A zero byte follows the text. */
static int prepare_text(const char *path, char *text, size_t size)
{
    char quote = '\0';
    unsigned line = 1;

    normalize_lines(text, size);
    for (size_t i = 0; i < size; i++) {
        if (!quote && strncmp(text + i, "\xc2\xa0", 2) == 0) memset(text + i, ' ', 2); /* NBSP */
        if (text[i] == '=' && !quote) join_unit(text + i + 1);
        if (text[i] == '#' && !quote && !is_within_word(text, i, size)) {
            const char *newline = memchr(text + i, '\n', size - i);
            size_t end = newline != NULL ? (size_t)(newline - text) : size;
            memset(text + i, ' ', end - i);
            i = end;
            if (i == size) break;
        }
        char next = '\0';
        if (i + 1 < size) next = text[i + 1];
        const char *fault = fault_of(text[i], next, quote);
        if (text[i] == '=' && !quote && lacks_value(text + i + 1))
            fault = "a value is missing after '='";
        if (fault != NULL) {
            fail("%s:%u: %s", path, line, fault);
            return -EINVAL;
        }
        if (text[i] == '\n') line++;
        if (quote && text[i] == quote)
            quote = '\0';
        else if (!quote && (text[i] == '"' || text[i] == '\''))
            quote = text[i];
    }
    if (quote == '\0') return 0;
    fail("%s:%u: a string must end on the line on which it begins", path, line);
    return -EINVAL;
}

/* Reads the file into *text, the caller's to free. */
static int read_text(const char *path, char **text, size_t *size)
{
    struct stat status;
    /* Without O_NONBLOCK a FIFO is waited for, perhaps for ever, before it can be refused. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc = -EINVAL;
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    char *buffer = NULL;

    if (file == NULL) {
        rc = errno == ENOMEM ? -ENOMEM : -ENOENT;
        if (errno == EMFILE || errno == ENFILE) rc = -EMFILE;
        fail("%s: %s", path, strerror(errno));
        if (fd >= 0) close(fd);
        goto done;
    }
    if (fstat(fileno(file), &status) != 0 || !S_ISREG(status.st_mode)) {
        fail("%s: not a regular file", path);
        goto done;
    }
    buffer = malloc(FILE_BYTES_MAX + 1);
    if (buffer == NULL) {
        rc = -ENOMEM;
        goto done;
    }
    *size = fread(buffer, 1, FILE_BYTES_MAX + 1, file);
    if (ferror(file) || *size > FILE_BYTES_MAX) {
        fail("%s: %s", path, ferror(file) ? "cannot be read" : "larger than 1 MiB");
        goto done;
    }
    buffer[*size] = '\0';
    rc = prepare_text(path, buffer, *size);
    if (rc != 0) goto done;
    *text = buffer;
    buffer = NULL;
done:
    free(buffer);
    if (file != NULL) fclose(file);
    return rc;
}

/* Lets libconfuse read `text` as the file `path`, then puts it back where it was: in an include,
 * behind the line that asked for it. */
static int parse_text(cfg_t *cfg, const char *path, char *text, size_t size)
{
    char *outer = cfg->filename, *inner = strdup(path);
    int line = cfg->line, rc = -ENOMEM;
    /* fmemopen takes no empty text: a space is as empty. */
    FILE *file = fmemopen(size ? text : (char[]){" "}, size ? size : 1, "r");

    if (inner != NULL && file != NULL) {
        cfg->filename = inner;
        if (cfg_parse_fp(cfg, file) == CFG_SUCCESS)
            rc = 0;
        else
            rc = current->no_memory ? -ENOMEM : -EINVAL;
        if (rc == 0 && current->depth == 1) rc = finish(cfg);
        cfg->filename = outer;
        cfg->line = line;
    }
    free(inner);
    if (file != NULL) fclose(file);
    return rc;
}

static int load_file(cfg_t *cfg, const char *path)
{
    char *text = NULL;
    size_t size = 0;
    int rc = read_text(path, &text, &size);

    if (rc == 0) {
        current->depth++;
        rc = parse_text(cfg, path, text, size);
        current->depth--;
    }
    free(text);
    return rc;
}

/* The path of a file that the configuration names. Returns false if it does not fit. */
static bool locate(const char *folder, const char *name, char *out, size_t size)
{
    char expanded[PATH_BYTES_MAX];

    if (sherd_expand_home(name, expanded, sizeof(expanded)) == 0) name = expanded;
    return (size_t)snprintf(out, size, "%s%s", name[0] == '/' ? "" : folder, name) < size;
}

/* include("file"): libconfuse's own leaves its lexer inside the file when that has an error. */
static int on_include(cfg_t *cfg, cfg_opt_t *option, int argc, const char **argv)
{
    char path[PATH_BYTES_MAX];
    int rc;

    (void)option;
    if (argc != 1) {
        cfg_error(cfg, "include takes one file name");
        return -1;
    }
    if (current->depth >= INCLUDE_DEPTH_MAX) {
        cfg_error(cfg, "includes are nested too deeply");
        return -1;
    }
    if (!locate(current->folder, argv[0], path, sizeof(path))) {
        cfg_error(cfg, "the name of the included file is too long");
        return -1;
    }
    rc = load_file(cfg, path);
    if (rc == -ENOMEM) current->no_memory = true;
    return rc;
}

/* ---- The whole ---- */

static void copy(char *to, size_t size, const char *from) { snprintf(to, size, "%s", from); }

static void fill_nodes(cfg_t *cfg, struct sherd_conf_node *nodes, size_t count)
{
    for (unsigned i = 0; i < count; i++) {
        cfg_t *section = cfg_getnsec(cfg, "node", i);
        uint16_t id = 0;
        if (node_id(section, &id) != 0 || id >= count) continue; /* check_whole let none through */
        nodes[id].id = id;
        nodes[id].weight = (uint16_t)cfg_getint(section, "weight");
        copy(nodes[id].endpoint, sizeof(nodes[id].endpoint), cfg_getstr(section, "endpoint"));
        copy(nodes[id].zone, sizeof(nodes[id].zone), cfg_getstr(section, "zone"));
    }
}

/* A relative name is relative to the folder of the first file, as that of an include is. */
static bool fill_path(cfg_t *cfg, const char *option, char out[SHERD_CONF_PATH_BYTES_MAX])
{
    const char *name = cfg_getstr(cfg, option);
    const char *folder = origin_of(option) != NULL ? "" : current->folder;

    if (*name == '\0' || locate(folder, name, out, SHERD_CONF_PATH_BYTES_MAX)) return true;
    fail("%s: with the folder of the configuration, the path is longer than 1023 bytes", option);
    return false;
}

static bool fill_security(cfg_t *cfg, struct sherd_conf *conf)
{
    struct sherd_conf_gateway *gateway = &conf->gateway;

    conf->is_security_none = strcasecmp(cfg_getstr(cfg, "security"), "none") == 0;
    copy(gateway->jwt_secret, sizeof(gateway->jwt_secret), cfg_getstr(cfg, "jwt_secret"));
    copy(gateway->oidc_issuer, sizeof(gateway->oidc_issuer), cfg_getstr(cfg, "oidc_issuer"));
    copy(gateway->jwt_audience, sizeof(gateway->jwt_audience), cfg_getstr(cfg, "jwt_audience"));
    return fill_path(cfg, "credential", conf->credential) &&
           fill_path(cfg, "tls_cert_path", gateway->tls_cert_path) &&
           fill_path(cfg, "tls_key_path", gateway->tls_key_path) &&
           fill_path(cfg, "jwks_path", gateway->jwks_path) &&
           fill_path(cfg, "origin_credentials", conf->origin.credentials) &&
           fill_path(cfg, "etcd_ca_path", conf->etcd.ca_path) &&
           fill_path(cfg, "etcd_cert_path", conf->etcd.cert_path) &&
           fill_path(cfg, "etcd_key_path", conf->etcd.key_path);
}

static void fill_settings(cfg_t *cfg, struct sherd_conf *conf)
{
    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++) {
        if (!is_set(cfg, sherd_setting_name(id))) continue;
        sherd_settings_set(&conf->settings, id, setting_of(cfg, id));
        if (origin_of(sherd_setting_name(id))) conf->settings.from_option |= (uint16_t)(1u << id);
    }
    if (copies_of(cfg) == 0)
        sherd_settings_unset(&conf->settings, SHERD_SETTING_REPLICATION_FACTOR);
    conf->max_memory_bytes = setting_of(cfg, SHERD_SETTING_MAX_MEMORY);
    conf->max_disk_bytes = setting_of(cfg, SHERD_SETTING_MAX_DISK);
    conf->recovery_rate_bytes = setting_of(cfg, SHERD_SETTING_RECOVERY_RATE);
    conf->scrub_rate_bytes = setting_of(cfg, SHERD_SETTING_SCRUB_RATE);
    conf->log_level = (enum sherd_conf_log)setting_of(cfg, SHERD_SETTING_LOG_LEVEL);
}

static int fill(cfg_t *cfg, struct sherd_conf *out)
{
    struct sherd_conf conf = {.node_count = cfg_size(cfg, "node")};

    if (!fill_security(cfg, &conf)) return -EINVAL;
    conf.nodes = calloc(conf.node_count > 0 ? conf.node_count : 1, sizeof(conf.nodes[0]));
    if (conf.nodes == NULL) return -ENOMEM;
    fill_nodes(cfg, conf.nodes, conf.node_count);
    copy(conf.cluster, sizeof(conf.cluster), cfg_getstr(cfg, "cluster"));
    copy(conf.keeper, sizeof(conf.keeper), cfg_getstr(cfg, "keeper"));
    copy(conf.keeper_dir, sizeof(conf.keeper_dir), cfg_getstr(cfg, "keeper_dir"));
    sherd_conf_parse_urls(cfg_getstr(cfg, "etcd"), conf.etcd.urls);
    copy(conf.etcd.user, sizeof(conf.etcd.user), cfg_getstr(cfg, "etcd_user"));
    copy(conf.etcd.password, sizeof(conf.etcd.password), cfg_getstr(cfg, "etcd_password"));
    copy(conf.origin.dirs, sizeof(conf.origin.dirs), cfg_getstr(cfg, "origin_dirs"));
    copy(conf.state_dir, sizeof(conf.state_dir), cfg_getstr(cfg, "state_dir"));
    copy(conf.store, sizeof(conf.store), sherd_conf_store_of(cfg_getstr(cfg, "store")));
    conf.is_store_unchosen = !is_set(cfg, "store") && !is_set(cfg, "state_dir");
    conf.has_state_dir = is_set(cfg, "state_dir") || strcmp(conf.store, "lmdb") == 0;
    conf.saves_memory = conf.has_state_dir && is_true(cfg_getstr(cfg, "save_memory"));
    sherd_conf_parse_sync(cfg_getstr(cfg, "sync"), &conf.sync_ms);
    code_of(cfg, &conf.k, &conf.m);
    fill_settings(cfg, &conf);
    conf.partitions = (uint32_t)cfg_getint(cfg, "partitions");
    conf.straggler_ms = (uint32_t)cfg_getint(cfg, "straggler_ms");
    conf.vacate_after_ms = (uint32_t)cfg_getint(cfg, "vacate_after_ms");
    conf.move_after_ms = is_set(cfg, "vacate_after_ms") ? conf.vacate_after_ms : MOVE_AFTER_MS;
    conf.self = (int)cfg_getint(cfg, "self");
    conf.is_log_json = strcasecmp(cfg_getstr(cfg, "log_format"), "json") == 0;
    conf.metrics.port = (uint16_t)cfg_getint(cfg, "metrics_port");
    sherd_conf_parse_address(cfg_getstr(cfg, "metrics_address"), conf.metrics.address);
    *out = conf;
    return 0;
}

/* The options and their defaults; NULL: no memory. */
static cfg_t *new_cfg(void)
{
    cfg_opt_t node[] = {CFG_STR("endpoint", "", CFGF_NONE), CFG_STR("zone", "", CFGF_NONE),
                        CFG_INT_CB("weight", 1, CFGF_NONE, parse_number), CFG_END()};
    cfg_opt_t options[] = {
        [SHERD_SETTINGS] = CFG_STR("cluster", "sherd", CFGF_NONE),
        CFG_STR("code", "4+2", CFGF_NONE),
        CFG_STR("keeper", "", CFGF_NONE),
        CFG_INT_CB("partitions", SHERD_DEFAULT_PARTITIONS, CFGF_NONE, parse_number),
        CFG_INT_CB("straggler_ms", 200, CFGF_NONE, parse_milliseconds),
        CFG_STR("security", "curve", CFGF_NONE),
        CFG_STR("credential", "", CFGF_NONE),
        CFG_STR("tls_cert_path", "", CFGF_NONE),
        CFG_STR("tls_key_path", "", CFGF_NONE),
        CFG_STR("jwt_secret", "", CFGF_NONE),
        CFG_STR("jwks_path", "", CFGF_NONE),
        CFG_STR("oidc_issuer", "", CFGF_NONE),
        CFG_STR("jwt_audience", "", CFGF_NONE),
        CFG_INT_CB("self", SHERD_CONF_NO_SELF, CFGF_NONE, parse_number),
        CFG_STR("keeper_dir", "", CFGF_NONE),
        CFG_STR("etcd", "", CFGF_NONE),
        CFG_STR("etcd_ca_path", "", CFGF_NONE),
        CFG_STR("etcd_cert_path", "", CFGF_NONE),
        CFG_STR("etcd_key_path", "", CFGF_NONE),
        CFG_STR("etcd_user", "", CFGF_NONE),
        CFG_STR("etcd_password", "", CFGF_NONE),
        CFG_STR("origin_dirs", "", CFGF_NONE),
        CFG_STR("origin_credentials", "", CFGF_NONE),
        CFG_STR("state_dir", "/var/lib/sherd", CFGF_NONE),
        CFG_STR("store", "disk", CFGF_NONE),
        CFG_STR("save_memory", "true", CFGF_NONE),
        CFG_STR("sync", "always", CFGF_NONE),
        CFG_INT_CB("vacate_after_ms", 30000, CFGF_NONE, parse_milliseconds),
        CFG_STR("log_format", "text", CFGF_NONE),
        CFG_INT_CB("metrics_port", 0, CFGF_NONE, parse_number),
        CFG_STR("metrics_address", "127.0.0.1", CFGF_NONE),
        CFG_SEC("node", node, CFGF_MULTI | CFGF_TITLE | CFGF_NO_TITLE_DUPES),
        CFG_FUNC("include", on_include),
        CFG_END(),
    };

    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        options[id] = (cfg_opt_t)CFG_STR(sherd_setting_name(id), "", CFGF_NONE);

    cfg_t *cfg = cfg_init(options, CFGF_NOCASE);
    if (cfg == NULL) return NULL;
    cfg_set_error_function(cfg, on_error);
    cfg_set_validate_func(cfg, "node", check_node);
    cfg_set_validate_func(cfg, "jwt_secret", check_secret);
    cfg_set_validate_func(cfg, "etcd_password", check_secret);
    cfg_set_validate_func(cfg, "etcd", check_etcd);
    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        cfg_set_validate_func(cfg, sherd_setting_name(id), check_setting);
    for (size_t i = 0; i < LEN(rules); i++)
        cfg_set_validate_func(cfg, rules[i].path, check_option);
    return cfg;
}

static int load_locked(const char *path, struct sherd_conf *out)
{
    const char *slash = strrchr(path, '/');
    cfg_t *cfg = NULL;
    int rc = 0;

    if (strlen(path) >= sizeof(current->folder)) {
        fail("the name of the file is too long");
        return -EINVAL;
    }
    if (slash != NULL) memcpy(current->folder, path, (size_t)(slash + 1 - path));
    cfg = new_cfg();
    if (cfg == NULL) return -ENOMEM;
    rc = current->source->path != NULL ? load_file(cfg, path) : finish(cfg);
    if (rc == 0) rc = fill(cfg, out);
    cfg_free(cfg);
    return rc;
}

int sherd_conf_load(const char *path, struct sherd_conf *out, char *error, size_t error_size)
{
    return sherd_conf_load_from(&(struct sherd_conf_source){.path = path}, out, error, error_size);
}

int sherd_conf_load_from(const struct sherd_conf_source *source, struct sherd_conf *out,
                         char *error, size_t error_size)
{
    struct load load = {.source = source, .error = error, .error_size = error_size};
    const char *path = source->path != NULL ? source->path : "the environment";
    char expanded[PATH_BYTES_MAX];
    int rc = 0;

    if (sherd_expand_home(path, expanded, sizeof(expanded)) == 0) path = expanded;
    if (error_size > 0) error[0] = '\0';
    pthread_mutex_lock(&sherd_conf_lock);
    current = &load;
    rc = load_locked(path, out);
    if (rc == -ENOMEM) fail("%s: no memory left", path);
    if (rc != 0) fail("%s: cannot be understood", path); /* if libconfuse gave no reason */
    current = NULL;
    pthread_mutex_unlock(&sherd_conf_lock);
    return rc;
}

static int expand_folder(const char *option, char path[SHERD_CONF_PATH_BYTES_MAX], char *error,
                         size_t error_size)
{
    char expanded[SHERD_CONF_PATH_BYTES_MAX];
    int rc = sherd_expand_home(path, expanded, sizeof(expanded));

    if (rc == 0) {
        copy(path, SHERD_CONF_PATH_BYTES_MAX, expanded);
        return 0;
    }
    snprintf(error, error_size, "%s = \"%.80s\": %s", option, path,
             rc == -ENOENT ? "that home folder is not known; give the full path"
                           : "with the home folder, the path is longer than 1023 bytes");
    return -EINVAL;
}

/* The password may come from a variable that only servers have, so a client does not check this. */
static const char *fault_of_etcd(const struct sherd_conf_etcd *etcd)
{
    if (!etcd->cert_path[0] != !etcd->key_path[0])
        return "etcd_cert_path and etcd_key_path need each other";
    if (!etcd->user[0] != !etcd->password[0]) return "etcd_user and etcd_password need each other";
    return NULL;
}

int sherd_conf_prepare_server(struct sherd_conf *conf, char *error, size_t error_size)
{
    const char *fault = fault_of_etcd(&conf->etcd);
    int rc;

    if (fault != NULL) {
        snprintf(error, error_size, "%s", fault);
        return -EINVAL;
    }
    if (conf->is_store_unchosen) {
        snprintf(error, error_size,
                 "the configuration does not say where to keep the data: set state_dir = "
                 "\"/var/lib/sherd\" (or another folder) to keep it on disk, or store = \"memory\" "
                 "to lose it when the servers stop");
        return -EINVAL;
    }
    rc = expand_folder("state_dir", conf->state_dir, error, error_size);
    return rc != 0 ? rc : expand_folder("keeper_dir", conf->keeper_dir, error, error_size);
}

void sherd_conf_fini(struct sherd_conf *conf)
{
    if (conf == NULL) return;
    free(conf->nodes);
    *conf = (struct sherd_conf){0};
}
