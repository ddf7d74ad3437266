#include "client/base/conf_settings.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/base/conf_values.h"

#define BLANKS " \t\r\n"
#define SIZE   "a size such as 64MiB or 1.5G"

enum { VALUE_SIZE_MAX = 128 };

enum kind { BYTES, DURATION, COUNT, WORD };

struct word {
    const char *text; /* NULL ends a list */
    uint64_t value;
};

/* clang-format off */
/* The first word with a value is the one that is printed. */
static const struct word levels[] = {
    {"error", SHERD_CONF_ERROR}, {"warn", SHERD_CONF_WARN}, {"warning", SHERD_CONF_WARN},
    {"info", SHERD_CONF_INFO}, {"debug", SHERD_CONF_DEBUG}, {0},
};
static const struct word switches[] = {
    {"true", 1}, {"on", 1}, {"yes", 1}, {"1", 1}, {"false", 0}, {"off", 0}, {"no", 0}, {"0", 0}, {0},
};
static const struct word no_expiry[] = {{"never", 0}, {"none", 0}, {0}};

/* Units for printing, the largest first. */
static const struct word byte_units[] = {
    {"TiB", UINT64_C(1) << 40}, {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"", 1},
};
static const struct word time_units[] = {
    {"d", 86400000}, {"h", 3600000}, {"min", 60000}, {"s", 1000}, {"ms", 1},
};

static const struct {
    const char *name;
    enum kind kind;
    const struct word *words; /* accepted besides the numbers of its kind */
    const char *must_be;
} table[SHERD_SETTINGS] = {
    [SHERD_SETTING_MAX_MEMORY] = {"max_memory", BYTES, NULL, SIZE ", from 1MiB on, or 0"},
    [SHERD_SETTING_MAX_DISK] = {"max_disk", BYTES, NULL, SIZE ", from 1MiB on, or 0"},
    [SHERD_SETTING_RECOVERY_RATE] = {"recovery_rate", BYTES, NULL, SIZE ", up to 1024GiB"},
    [SHERD_SETTING_SCRUB_RATE] = {"scrub_rate", BYTES, NULL, SIZE ", up to 1024GiB"},
    [SHERD_SETTING_LOG_LEVEL] = {"log_level", WORD, levels, "error, warn, info or debug"},
    [SHERD_SETTING_DEFAULT_TTL] = {"default_ttl", DURATION, no_expiry,
        "seconds, or a duration such as 90s or 12h, up to 100 years; or 0 for none"},
    [SHERD_SETTING_REPLICATION_FACTOR] = {"replication_factor", COUNT, NULL,
        "a number of copies from 1 to 32, or 0 for none"},
    [SHERD_SETTING_ENABLE_TRANSACTIONS] = {"enable_transactions", WORD, switches,
        "true or false (or on, off, yes, no, 1, 0)"},
    [SHERD_SETTING_TRANSACTION_TIMEOUT] = {"transaction_timeout", DURATION, NULL,
        "seconds, or a duration such as 500ms or 30s, from 100ms to 6min"},
};
/* clang-format on */

const char *sherd_setting_name(enum sherd_setting_id id) { return table[id].name; }

const char *sherd_setting_must_be(enum sherd_setting_id id) { return table[id].must_be; }

bool sherd_setting_is_named(const char *name, const char *text)
{
    for (; *name != '\0'; name++, text++)
        if (*name != (*text == '-' ? '_' : (tolower)((unsigned char)*text))) return false;
    return *text == '\0';
}

enum sherd_setting_id sherd_setting_find(const char *name)
{
    enum sherd_setting_id id = 0;

    while (id < SHERD_SETTINGS && !sherd_setting_is_named(table[id].name, name))
        id++;
    return id;
}

const char *sherd_conf_how_to_change(const char *name)
{
    if (strcmp(name, "code") == 0 || strcmp(name, "partitions") == 0 ||
        strcmp(name, "cluster") == 0)
        return "it is fixed when the cluster is made";
    if (strcmp(name, "nodes") == 0 || strncmp(name, "etcd", strlen("etcd")) == 0)
        return "change it in the servers' files, and send them SIGHUP";
    return "change it in the file, and restart";
}

static int parse_trimmed(enum sherd_setting_id id, const char *text, uint64_t *value)
{
    for (const struct word *word = table[id].words; word && word->text; word++) {
        *value = word->value;
        if (strcasecmp(text, word->text) == 0) return 0;
    }
    switch (table[id].kind) {
    case BYTES: return sherd_parse_size(text, value);
    case DURATION: return sherd_parse_duration(text, 1000, value);
    case COUNT: return sherd_conf_parse_digits(&text, value) == 0 && *text == '\0' ? 0 : -EINVAL;
    default: return -EINVAL;
    }
}

int sherd_setting_parse(enum sherd_setting_id id, const char *text, uint64_t *value)
{
    char trimmed[VALUE_SIZE_MAX];

    text += strspn(text, BLANKS);

    size_t size = strlen(text);
    while (size > 0 && strchr(BLANKS, text[size - 1]))
        size--;
    if (size >= sizeof(trimmed)) return -EINVAL;
    memcpy(trimmed, text, size);
    trimmed[size] = '\0';
    return parse_trimmed(id, trimmed, value) == 0 && sherd_setting_allows(id, *value) ? 0 : -EINVAL;
}

const char *sherd_setting_format(enum sherd_setting_id id, uint64_t value,
                                 char out[SHERD_SETTING_TEXT_SIZE])
{
    const struct word *word = table[id].kind == BYTES ? byte_units : time_units;

    if (table[id].kind == WORD) {
        for (word = table[id].words; word->text && word->value != value;)
            word++;
        (void)snprintf(out, SHERD_SETTING_TEXT_SIZE, "%s", word->text ? word->text : "?");
    } else if (table[id].kind == COUNT || value == 0) {
        (void)snprintf(out, SHERD_SETTING_TEXT_SIZE, "%" PRIu64, value);
    } else {
        while (value % word->value != 0)
            word++;
        (void)snprintf(out, SHERD_SETTING_TEXT_SIZE, "%" PRIu64 "%s", value / word->value,
                       word->text);
    }
    return out;
}
