/* partition.h - what a node knows of each partition: epoch, seal, floor, its own slot
 * (PROTOCOL 7.3).
 *
 * Pure. The node holds one array of these; SEAL and LIVE move them, every request is checked
 * against them before a participant sees it. */
#ifndef SHERD_COORD_REPLICA_PARTITION_H
#define SHERD_COORD_REPLICA_PARTITION_H

#include "coord/map/map.h"
#include "coord/wire/message.h"

enum { SHERD_FREEZE_MS = 1000 }; /* so long the other holders pause for a hand-over */

/* What garbage collection has left in place of a partition's records, beside the floor. */
struct sherd_collection {
    struct sherd_fence fence;
    uint64_t decision_clock;     /* of the floor for decision records, in the present epoch */
    struct sherd_ballot highest; /* epoch and clock of the highest tombstone that was dropped */
};

struct sherd_partition_state {
    struct sherd_ballot floor; /* promised = refused = floor for a key without a record */
    uint32_t epoch;            /* sealed into */
    uint32_t incarnation;      /* of my memory of this partition; 0: I hold no slot of it */
    uint32_t forgotten;        /* incarnation of a memory that was damaged: it answers no more */
    uint32_t incoming;         /* incarnation of the move whose target I am; 0: none. The store has
                                  its records, but I hold no slot yet (PROTOCOL 7.15) */
    uint32_t outgoing;         /* incarnation of the move that takes my slot; 0: none */
    uint32_t frozen_in;        /* of the partition's move, whoever takes part in it */
    uint8_t slot;              /* meaningful when `incarnation` or `incoming` is not 0 */
    uint8_t retained;          /* whose shards the store has, with or without a slot (retained.h) */
    bool named; /* a slot is this node's, though maybe vacant, or of an earlier life */
    bool voter;
    bool clean;
    bool lost;
    bool salvage;
    bool needs_lease;    /* to answer reads (PROTOCOL 7.3) */
    bool has_all_voters; /* a voter in every slot */
    uint32_t holders;
    struct sherd_collection collection;
};

/* The incarnation of the records that the store has for a slot, as its holder or as the target of
 * its move; 0: neither. A store that loses them must call sherd_partitions_forget(). */
static inline uint32_t sherd_partition_state_stored(const struct sherd_partition_state *state)
{
    return state->incarnation != 0 ? state->incarnation : state->incoming;
}

/* Whether this node is handing its slot over. It must then change no record of the partition, not
 * even in the background, because the target's copy has to stay equal to them. */
static inline bool sherd_partition_state_is_frozen(const struct sherd_partition_state *state)
{
    return state->outgoing != 0 && state->frozen_in != 0;
}

/* Whether what the node has reported as `rebuilt` or `scanned` in one state holds in the other. */
static inline bool sherd_partition_state_keeps_work(const struct sherd_partition_state *before,
                                                    const struct sherd_partition_state *after)
{
    return before->epoch == after->epoch && before->incarnation == after->incarnation &&
           before->incoming == after->incoming &&
           (after->incoming == 0 || before->frozen_in == after->frozen_in);
}

/* A node's view of the map. */
struct sherd_partitions {
    uint16_t node;                      /* my id */
    uint64_t incarnation;               /* of my memory as a whole */
    uint64_t cluster;                   /* 0: none yet */
    uint64_t version;                   /* of the map sealed last; 0: none */
    uint64_t hash;                      /* of that map's encoded form */
    uint32_t term;                      /* of that map */
    uint64_t live;                      /* highest version known to be live */
    uint32_t replaced_in;               /* of a keeper's map that names another life; 0: none */
    uint32_t frozen_in;                 /* the newest of all partitions */
    uint32_t resumed_in;                /* freezes up to this one stop only the slot that moves */
    uint64_t resume_ms;                 /* when that holds for all of them; 0: not set */
    bool is_isolated; /* its read lease has lapsed; the owner keeps this up to date */
    struct sherd_namespaces namespaces; /* of that map */
    struct sherd_settings settings, node_settings, configured; /* likewise; the second are mine */
    uint16_t count;                       /* of that map; before there is one, at most so many */
    struct sherd_partition_state *states; /* SHERD_PARTITIONS, the owner's memory */
};

/* Such a memory serves nothing, but keeps its data until it is given that map (PROTOCOL 7.11). */
static inline bool sherd_partitions_is_replaced(const struct sherd_partitions *all)
{
    return all->version < all->replaced_in;
}

/* Whether the node has records of the partition, in that epoch, but no slot. */
bool sherd_partitions_only_retains(const struct sherd_partitions *all, uint64_t partition,
                                   uint32_t epoch);

static inline bool sherd_partitions_lacks_lease(const struct sherd_partitions *all,
                                                uint16_t partition)
{
    return all->is_isolated && all->states[partition].needs_lease;
}

/* Whether the request is the write of a transaction while those are turned off. A Finish of one
 * that was accepted before is still served, and so are reserved keys, on which gateways depend. */
static inline bool sherd_partitions_forbids(const struct sherd_partitions *all,
                                            const struct sherd_request *r)
{
    return sherd_request_has_home(r) && (r->flags & SHERD_ONE_SHOT) == 0 &&
           !sherd_key_is_reserved(r->key) &&
           !sherd_settings_choose(SHERD_SETTING_ENABLE_TRANSACTIONS, NULL, &all->settings,
                                  &all->configured)
                .value;
}

/* SEAL: takes over a newer map. Sets bit p of `drop` for every partition whose data must be dropped
 * first (I no longer hold the slot that it belongs to, and need not retain it). Returns 0 (also for
 * the map already held), -ESTALE: older than mine, -EPROTO: another cluster, or another map of the
 * same version, or a successor that does not name mine as predecessor, or of a term that does not
 * come from mine: refused for good. */
int sherd_partitions_seal(struct sherd_partitions *all, const struct sherd_map *map, uint64_t hash,
                          uint8_t drop[SHERD_PARTITIONS / 8]);

/* Call it about ten times a second, with a monotonic time. When a freeze has lasted for
 * SHERD_FREEZE_MS, the holders whose slot does not move serve again, since the keeper may be gone.
 */
void sherd_partitions_tick(struct sherd_partitions *all, uint64_t now_ms);

/* Takes back a floor and the rest of the collection's state, which were saved together. */
void sherd_partition_restore_floor(struct sherd_partition_state *state, struct sherd_ballot floor,
                                   const struct sherd_collection *collection);

/* What this node remembers of a partition is damaged: from now on it is neither holder nor target,
 * until a map gives it another incarnation. The owner drops the data, and says so to the keeper. */
void sherd_partitions_forget(struct sherd_partitions *all, uint16_t partition);

/* Whether the incarnation that `p` gives to `node` is the one that it has forgotten (0: none): what
 * it reports of the partition. */
bool sherd_partitions_is_forgotten(const struct sherd_partition *p, uint16_t node,
                                   uint32_t forgotten);

/* Epochs up to `version` may store. Ignored when `version` is above the map held: the epochs held
 * may be ones that never became live. The keeper tells again after the SEAL. */
void sherd_partitions_live(struct sherd_partitions *all, uint64_t version);

/* LIVE: likewise, but not from the keeper of an earlier term. The new one has asked what is live,
 * and may drop an epoch that nobody knew to be (PROTOCOL 7.12). */
void sherd_partitions_hear_live(struct sherd_partitions *all, uint64_t version);

/* Whether a request whose `partition` is set may be served: SHERD_REASON_NONE, or why it is STALE.
 * The write of a transaction is also refused if
 * its home is lost, or may have been lost in a map that this node has yet to get: who believes in
 * that loss would mark the key as lost (PROTOCOL 6.1). */
enum sherd_reason sherd_partitions_check_request(const struct sherd_partitions *all,
                                                 const struct sherd_request *r);

/* The same, of a plain read. */
static inline enum sherd_reason sherd_partitions_check(const struct sherd_partitions *all,
                                                       uint16_t partition, uint32_t epoch,
                                                       uint8_t slot)
{
    struct sherd_request r = {
        .kind = SHERD_READ, .partition = partition, .epoch = epoch, .slot = slot};

    return sherd_partitions_check_request(all, &r);
}

#endif
