/* where.h - on which nodes and levels a value lies, and where a write of it would go. */
#ifndef SHERD_WHERE_H
#define SHERD_WHERE_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sherd_location {
    uint16_t partition;
    uint8_t k, slot_count; /* the first k slots hold data, and the others parity */
    uint8_t shards;        /* that are held and intact; of a write: that nodes would take */
    /* So many more nodes may be lost while the value stays readable: k shards must stay, and enough
     * voters for a read quorum. -1 for a value above SHERD_VALUE_MAX: the slots are then those of
     * the entry that names it, and its chunks lie elsewhere. */
    int survives;
    /* Of a write, the state is HELD if the node answers, and otherwise SILENT or VACANT. */
    struct sherd_slot_info slots[32];
};

/* Both ask all nodes of the key, wait like sherd_run() and change nothing. They return 0 or a
 * negative errno, and fill *out if *outcome is SHERD_OK. `ns` is as in struct sherd_op. */

/* Where the value is. Its nodes check their shards. NOT_FOUND: there is no value. */
SHERD_API int sherd_where(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                          enum sherd_outcome *outcome, struct sherd_location *out);

/* Where a write of the key would go now, whether or not it has a value. It reserves no space. */
SHERD_API int sherd_alloc(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                          enum sherd_outcome *outcome, struct sherd_location *out);

/* For callers that must not wait: the same from a SHERD_OP_EXPLAIN that has ended. */
SHERD_API enum sherd_outcome sherd_where_of(const struct sherd_op *op, struct sherd_location *out);
SHERD_API enum sherd_outcome sherd_alloc_of(const struct sherd_op *op, struct sherd_location *out);

/* In lower case, such as "held" and "disk". */
/* The partition of a key, as in struct sherd_location, by the newest map that the client has. It
 * never waits. -EINVAL: that is no key; -ENOENT: there is no map yet, or no such namespace. */
SHERD_API int sherd_partition_of(struct sherd_client *c, uint32_t ns, struct sherd_bytes key);

SHERD_API const char *sherd_slot_state_name(enum sherd_slot_state state);
SHERD_API const char *sherd_level_name(enum sherd_level level);

#ifdef __cplusplus
}
#endif

#endif
