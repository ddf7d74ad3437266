/* work_queues.h - the keys that the background thread must work on. It fetches them with LIST.
 *
 * Each queue is bounded by a share of the memory budget. What does not fit is found again more
 * slowly: a key to repair by a repair run over its partition, and all others by the background
 * scan. */
#ifndef SHERD_SERVER_NODE_WORK_QUEUES_H
#define SHERD_SERVER_NODE_WORK_QUEUES_H

#include "coord/replica/collect.h"
#include "server/common/signals.h"
#include "server/node/asked_keys.h"
#include "server/node/local_clock.h"
#include "server/node/queue.h"
#include "server/node/stores.h"

/* Set the pointers, and zero the rest. */
struct sherd_work_queues {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    struct sherd_signals *signals;

    struct sherd_queue undecided; /* entries that the resolver is to finish */
    struct sherd_queue repair;    /* keys that lack a shard somewhere */
    struct sherd_queue dead;      /* tombstones that can be collected */
    struct sherd_queue bounds;    /* records without an entry, with their highest ballot */
    struct sherd_queue chunks;    /* chunks and decision records that may be left over */
    struct sherd_queue victims;   /* values to evict */
    struct sherd_queue sheds;     /* values whose parity is to go */
    bool has_repair_page;         /* keys have left `repair` in a page that may not have arrived */
    bool undecided_lost;          /* `undecided` lacks some entries */
    bool is_searching;            /* the background scan is looking for them */
    uint64_t lost_spans; /* bits: counters of undecided.h that have not been 0 in this search */
    struct sherd_asked_keys asked;                   /* keys that clients want finished */
    struct sherd_pause pauses[SHERD_NAMESPACES_MAX]; /* of the garbage collection */
};

/* Limits the queues for a process of `budget_bytes`. Until then they take nothing. */
void sherd_work_queues_bound(struct sherd_work_queues *queues, uint64_t budget_bytes);
void sherd_work_queues_fini(struct sherd_work_queues *queues);

/* Queues a key that lacks a shard somewhere. */
void sherd_work_queues_repair_later(struct sherd_work_queues *queues,
                                    const struct sherd_store_key *key, uint64_t due_ms);

/* Whether this node knows of keys that lack a shard. A restart would lose that knowledge. */
bool sherd_work_queues_has_repairs(const struct sherd_work_queues *queues);

/* Whether there is more to repair than keys that a node missed a moment ago. */
bool sherd_work_queues_has_overdue_repairs(const struct sherd_work_queues *queues);

/* Queues an undecided entry, for the resolver to finish unless it is decided in time. */
void sherd_work_queues_resolve_later(struct sherd_work_queues *queues,
                                     const struct sherd_store_key *key, struct sherd_ballot ballot);

/* Queues a tombstone or an expired value for the next round of garbage collection. */
void sherd_work_queues_collect_later(struct sherd_work_queues *queues, uint16_t partition,
                                     uint64_t hash);

/* Queues a record that holds only a promise or a refusal, to be dropped after the pause. */
void sherd_work_queues_tidy_later(struct sherd_work_queues *queues, uint16_t partition,
                                  uint64_t hash, const struct sherd_record *record);

/* After each step: queues the garbage that it has left, and lengthens the pause if the request was
 * too slow for it. */
void sherd_work_queues_note_garbage(struct sherd_work_queues *queues, const struct sherd_request *r,
                                    const struct sherd_record *record,
                                    const struct sherd_change *change);

/* How long garbage stays in this partition. The pause is one for each namespace, so that a slow
 * transaction is refused once, and not once in every partition. */
uint32_t sherd_work_queues_pause_ms(const struct sherd_work_queues *queues, uint16_t partition);

/* True if an item is known to need no more work, without a look at its record. */
bool sherd_work_queues_is_decided(const struct sherd_work_queues *queues,
                                  const struct sherd_queue_item *item);

/* Takes such items off `undecided` long before they are due, so that it stays short. */
void sherd_work_queues_drop_decided(struct sherd_work_queues *queues);

/* Whether an entry may have been undecided for longer than any write takes. */
bool sherd_work_queues_has_overdue(const struct sherd_work_queues *queues);

/* A search for all undecided entries begins, goes on in each tick, and ends. */
void sherd_work_queues_begin_search(struct sherd_work_queues *queues);
void sherd_work_queues_continue_search(struct sherd_work_queues *queues);
void sherd_work_queues_end_search(struct sherd_work_queues *queues);

#endif
