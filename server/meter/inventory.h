/* inventory.h - keeps the holdings of one namespace equal to what the stores have.
 *
 * Requests report the records that they change. Whatever else can change the holdings, such as a
 * dropped partition, a turn that was undone or a damaged shard, starts a count of all records. The
 * count proceeds in slices beside the requests, and the earlier figures hold until it is complete.
 * Only the partitions in which this node votes are counted. */
#ifndef SHERD_SERVER_METER_INVENTORY_H
#define SHERD_SERVER_METER_INVENTORY_H

#include "server/meter/holdings.h"
#include "server/node/records.h"

/* All zero knows nothing, and counts at its first step. */
struct sherd_inventory {
    bool is_known; /* a count has been completed */
    struct sherd_holdings holdings;
    sherd_meter_byte_ms held, held_ttl; /* since they were last taken */
    uint64_t advanced_ms;               /* monotonic */

    uint64_t signature; /* of the partitions, when the last count began */
    uint64_t due_ms;    /* when the next count begins at the latest */
    bool is_counting;
    struct sherd_holdings counted; /* of the records up to `at` */
    struct sherd_store_key at;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

void sherd_inventory_fini(struct sherd_inventory *inventory);

/* Adds the byte-time up to now to `held` and `held_ttl`. */
void sherd_inventory_advance(struct sherd_inventory *inventory,
                             const struct sherd_local_clock *clock);

/* A request has changed a record. Advance first. */
void sherd_inventory_note(struct sherd_inventory *inventory, const struct sherd_store_key *key,
                          const struct sherd_record_holdings *before,
                          const struct sherd_record_holdings *after);

/* Begins a count if one is needed, and goes on with it until the monotonic time `until_us`. */
void sherd_inventory_step(struct sherd_inventory *inventory, struct sherd_records *records,
                          const struct sherd_namespace *ns, uint64_t until_us);

#endif
