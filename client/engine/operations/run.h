/* run.h - a run is one operation in progress: its state machine (coord/operation/operation.h), the
 * bytes that it works on, and the requests that it has sent. Runs come from the pool. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_RUN_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_RUN_H

#include "client/base/timers.h"
#include "client/engine/maps.h"
#include "client/engine/operations/congestion.h"
#include "client/value/compute.h"
#include "client/value/pieces.h"
#include "coord/operation/operation.h"

enum {
    SHERD_TIMER_RUN = 1,         /* the kind of a run's timer */
    SHERD_BULKY_BYTES = 8 << 10, /* a turn of such values is too much for the nearest caches */
};

/* The events that a run has yet to be told (inbox.h). */
struct sherd_pending {
    struct sherd_run *next;
    bool queued;
    bool start, map;
    bool follows; /* `follow` is to be told, `outcome` with it */
    enum sherd_event_kind follow;
    enum sherd_outcome outcome;
    uint16_t round; /* of the two sets */
    uint32_t unsent, gone;
};

/* The result of an increment that a later one in the same write has replaced (sharing.h). */
struct sherd_interim {
    uint16_t position; /* in the write, from 1; 0: the run has no such result */
    uint32_t size;
    int64_t number;
    uint64_t expires_ms;
};

struct sherd_run {
    struct sherd_operation op; /* op.key is `key` */
    struct sherd_op *user;     /* NULL: answered already, or it runs only for its riders */
    uint32_t index, generation;
    bool active, is_write;
    bool awaits_fetch; /* a write that must not take a key that is not cached for absent */
    struct sherd_timer timer;
    struct sherd_pending pending;
    struct sherd_map_ref *bound; /* holds op.map */
    struct sherd_pace_share share;
    struct sherd_flight flight;

    /* One writer per key: leaders are in the bucket of their key, the rest wait behind them. */
    bool is_follower;
    bool is_overtaken; /* a follower that its leader overwrites (`coalesce`); these come first */
    struct sherd_run *next_leader, *first_follower, *last_follower, *next_follower;
    struct sherd_run *carrier; /* of a follower that shares its leader's round; these come first */
    struct sherd_interim interim;
    struct sherd_run *next_free;

    uint32_t reachable; /* slots, at its last step */
    uint16_t asked_round;
    bool lacked_memory;             /* in this round: a request was not sent, or a shard not kept */
    uint8_t asked[SHERD_SLOTS_MAX]; /* requests of this round on the way, by slot */
    uint64_t ping_before;           /* the last PING, to whichever node, before its last request */
    uint64_t asked_polled_us; /* when the round began, in the time in which its owner polled */
    uint32_t first_silent;    /* slots of its first question that have not answered */

    struct sherd_seen *promised; /* lent to op.finisher; NULL before its first PROMISE */
    struct sherd_pieces pieces;
    struct sherd_shards fresh, old;
    uint64_t evicting_bytes;      /* its part of flow control's */
    struct sherd_bytes value;     /* to be written: the caller's, or in `made` */
    struct sherd_namespace rules; /* for what is written; zero: none */
    struct sherd_joined decoded;  /* the current value; malloc'ed */
    struct sherd_value found;     /* GET, TAKE: what the caller is to get */
    uint8_t *made;                /* the new one, where the client makes it */
    int64_t number;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* The part of a request's id that names the run (client/net/call_ids.h). */
static inline uint64_t sherd_run_tag(const struct sherd_run *run)
{
    return (uint64_t)run->generation << 32 | (uint64_t)run->index << 16;
}

bool sherd_run_has_same_key(const struct sherd_run *a, const struct sherd_run *b);

/* Puts a run at the end of a leader's queue, or takes it out of that queue. */
void sherd_run_add_follower(struct sherd_run *leader, struct sherd_run *run);
void sherd_run_remove_follower(struct sherd_run *leader, struct sherd_run *run);

/* Makes this the value to be written, compressed if that is wanted and worth it, and describes it
 * in op.meta. Returns 0, or -ENOMEM: then `value` has a size but no bytes. */
int sherd_run_set_value(struct sherd_run *run, const struct sherd_new_value *value);

/* Moves the current value, which op.found describes, from `decoded` to `found`. 0 or -ENOMEM. */
int sherd_run_keep_found(struct sherd_run *run);

/* Frees the current value. */
void sherd_run_drop_decoded(struct sherd_run *run);

/* Frees all values and shards and lets go of the map. The run can then be used again. */
void sherd_run_reset(struct sherd_run *run);
void sherd_run_fini(struct sherd_run *run);

#endif
