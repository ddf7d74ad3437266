#include "coord/map/settings.h"

#include "coord/base/limits.h"

#define MIB         (UINT64_C(1) << 20)
#define RATE_MAX    (UINT64_C(1) << 40)     /* a larger one would overflow in rate.h */
#define TTL_MS_MAX  UINT64_C(3153600000000) /* 100 years */
#define DIGEST_STEP UINT64_C(0x9e3779b97f4a7c15)

enum { LOG_INFO = 2, LOG_DEBUG = 3 };

/* The default is always allowed. A limit below 1 MiB is a unit that was forgotten: such a server
 * would refuse every write. */
static const struct {
    uint64_t preset, min, max;
} ranges[SHERD_SETTINGS] = {
    [SHERD_SETTING_MAX_MEMORY] = {0,        MIB, UINT64_MAX     },
    [SHERD_SETTING_MAX_DISK] = {0,        MIB, UINT64_MAX     },
    [SHERD_SETTING_RECOVERY_RATE] = {64 * MIB, 0,   RATE_MAX       },
    [SHERD_SETTING_SCRUB_RATE] = {8 * MIB,  0,   RATE_MAX       },
    [SHERD_SETTING_LOG_LEVEL] = {LOG_INFO, 0,   LOG_DEBUG      },
    [SHERD_SETTING_DEFAULT_TTL] = {0,        1,   TTL_MS_MAX     },
    [SHERD_SETTING_REPLICATION_FACTOR] = {0,        1,   SHERD_SLOTS_MAX},
    [SHERD_SETTING_ENABLE_TRANSACTIONS] = {1,        0,   1              },
    [SHERD_SETTING_TRANSACTION_TIMEOUT] = {30000,    100, 360000         },
};

uint64_t sherd_setting_default(enum sherd_setting_id id) { return ranges[id].preset; }

bool sherd_setting_allows(enum sherd_setting_id id, uint64_t value)
{
    return value == ranges[id].preset || (value >= ranges[id].min && value <= ranges[id].max);
}

void sherd_settings_set(struct sherd_settings *s, enum sherd_setting_id id, uint64_t value)
{
    s->given |= (uint16_t)(1u << id);
    s->values[id] = value;
}

void sherd_settings_unset(struct sherd_settings *s, enum sherd_setting_id id)
{
    s->given &= (uint16_t)~(1u << id);
    s->from_option &= s->given;
    s->values[id] = 0;
}

struct sherd_settings sherd_settings_shared(const struct sherd_settings *s)
{
    struct sherd_settings shared = *s;

    for (enum sherd_setting_id id = 0; id < SHERD_SETTING_FIRST_SHARED; id++)
        sherd_settings_unset(&shared, id);
    return shared;
}

uint64_t sherd_settings_digest(const struct sherd_settings *s)
{
    uint64_t digest = s->given | (uint32_t)s->from_option << 16;

    if (s->given == 0) return 0;
    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++) {
        digest *= DIGEST_STEP;
        digest ^= (digest >> 32) ^ s->values[id];
    }
    return digest != 0 ? digest : 1;
}

struct sherd_setting_value sherd_settings_choose(enum sherd_setting_id id,
                                                 const struct sherd_settings *node,
                                                 const struct sherd_settings *cluster,
                                                 const struct sherd_settings *configured)
{
    if (node && sherd_settings_has(node, id))
        return (struct sherd_setting_value){node->values[id], SHERD_FROM_NODE};
    if (cluster && sherd_settings_has(cluster, id))
        return (struct sherd_setting_value){cluster->values[id], SHERD_FROM_CLUSTER};
    if (!configured || !sherd_settings_has(configured, id))
        return (struct sherd_setting_value){ranges[id].preset, SHERD_FROM_DEFAULT};
    return (struct sherd_setting_value){configured->values[id], configured->from_option >> id & 1
                                                                    ? SHERD_FROM_OPTION
                                                                    : SHERD_FROM_FILE};
}
