#include "server/service/mirror/adoption.h"

#include "server/service/mirror/walk.h"
#include "server/store/slice.h"

enum { TICK_RECORDS = 5000 };

static void adopt_record(struct sherd_caches *caches, const struct sherd_store_key *key,
                         const struct sherd_record *record)
{
    static const struct sherd_request found = {.kind = SHERD_INSERT}; /* as if it came now */
    struct sherd_cached cached = sherd_caches_find(caches, key, record);

    for (uint8_t i = 0; i < record->count; i++)
        if (!record->entries[i].committed)
            sherd_work_queues_resolve_later(caches->records->queues, key,
                                            record->entries[i].ballot);
    if (cached.heat == SHERD_HEAT_NONE) sherd_caches_warm(caches, key, record, cached, &found);
}

/* Returns whether it has reached the end of the partition. */
static bool adopt_some(struct sherd_adoption *adoption, struct sherd_caches *caches,
                       uint16_t partition, struct sherd_slice slice, unsigned *left)
{
    struct sherd_mirror_walk walk;
    struct sherd_record record;
    int rc;

    sherd_mirror_walk_init(&walk, caches->records, partition, adoption->from[partition]);
    while ((rc = sherd_mirror_walk_next(&walk, &record)) == 1) {
        adopt_record(caches, &walk.at, &record);
        adoption->from[partition] = walk.at.hash;
        if (--*left == 0 || sherd_slice_is_over(slice)) break;
    }
    return rc == 0;
}

void sherd_adoption_step(struct sherd_adoption *adoption, struct sherd_caches *caches,
                         struct sherd_signals *signals)
{
    struct sherd_slice slice = sherd_slice_of(caches->stores->main, SHERD_SLICE_US);
    unsigned left = TICK_RECORDS;

    for (uint16_t p = 0; p < caches->partitions->count; p++) {
        const struct sherd_partition_state *state = &caches->partitions->states[p];

        if (state->incoming != 0) {
            sherd_adoption_await(adoption, p, state->incoming);
        } else if (adoption->awaited[p] != state->incarnation || state->incarnation == 0) {
            adoption->awaited[p] = 0;
        } else if (adopt_some(adoption, caches, p, slice, &left)) {
            adoption->awaited[p] = 0;
            atomic_fetch_or(&signals->moved_here[p / 64], UINT64_C(1) << (p % 64));
            atomic_fetch_or(&signals->rescan_asked[p / 64], UINT64_C(1) << (p % 64));
        } else {
            return;
        }
    }
}
