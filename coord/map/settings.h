/* settings.h - the settings that can change while a cluster runs, as numbers.
 *
 * The map carries them, so they are durable and reach every server and client. Their names, units
 * and limits are in client/base/conf_settings.h. */
#ifndef SHERD_COORD_MAP_SETTINGS_H
#define SHERD_COORD_MAP_SETTINGS_H

#include <stdint.h>

/* The numbers are part of the map's format. */
enum sherd_setting_id {
    /* Each node can have its own value. */
    SHERD_SETTING_MAX_MEMORY,
    SHERD_SETTING_MAX_DISK,
    SHERD_SETTING_RECOVERY_RATE,
    SHERD_SETTING_SCRUB_RATE,
    SHERD_SETTING_LOG_LEVEL,
    /* Clients act on these, so the whole cluster has one value. */
    SHERD_SETTING_DEFAULT_TTL,
    SHERD_SETTING_REPLICATION_FACTOR,
    SHERD_SETTING_ENABLE_TRANSACTIONS,
    SHERD_SETTING_TRANSACTION_TIMEOUT,
    SHERD_SETTINGS,
    SHERD_SETTING_FIRST_SHARED = SHERD_SETTING_DEFAULT_TTL,
};

/* The values that one source gives. All zero is a source that gives none. */
struct sherd_settings {
    uint16_t given;       /* bits by enum sherd_setting_id */
    uint16_t from_option; /* those of `given` that an option or a variable gave, not a file */
    uint64_t values[SHERD_SETTINGS]; /* 0 where none is given */
};

/* Where a value comes from. A later source wins over an earlier one. */
enum sherd_setting_source {
    SHERD_FROM_DEFAULT,
    SHERD_FROM_FILE,
    SHERD_FROM_OPTION,
    SHERD_FROM_CLUSTER,
    SHERD_FROM_NODE,
};

struct sherd_setting_value {
    uint64_t value;
    enum sherd_setting_source source;
};

/* What an operator wants of one setting. */
struct sherd_setting_change {
    uint16_t node;   /* SHERD_NO_NODE: the cluster */
    uint8_t setting; /* enum sherd_setting_id */
    bool unsets;
    uint64_t value;
};

static inline bool sherd_setting_is_shared(enum sherd_setting_id id)
{
    return id >= SHERD_SETTING_FIRST_SHARED;
}

static inline bool sherd_settings_has(const struct sherd_settings *s, enum sherd_setting_id id)
{
    return (s->given >> id & 1) != 0;
}

/* The value of a setting that no source gives. */
uint64_t sherd_setting_default(enum sherd_setting_id id);

/* Whether the setting may have this value. */
bool sherd_setting_allows(enum sherd_setting_id id, uint64_t value);

void sherd_settings_set(struct sherd_settings *s, enum sherd_setting_id id, uint64_t value);
void sherd_settings_unset(struct sherd_settings *s, enum sherd_setting_id id);

/* Returns `s` without the settings in which nodes may differ. */
struct sherd_settings sherd_settings_shared(const struct sherd_settings *s);

/* Changes when a value does. It is 0 if none is given. */
uint64_t sherd_settings_digest(const struct sherd_settings *s);

/* Picks the value that counts among those of a node, of the cluster, and of a configuration with
 * its options. Each of them may be NULL. */
struct sherd_setting_value sherd_settings_choose(enum sherd_setting_id id,
                                                 const struct sherd_settings *node,
                                                 const struct sherd_settings *cluster,
                                                 const struct sherd_settings *configured);

#endif
