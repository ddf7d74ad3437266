/* engine_parts.h - the inside of an engine, shared by the files that make it up:
 *   engine.c            open, close, the turn
 *   runs.c       operations: the pool, waiting for a start, one writer per key
 *   env.c        what a step is told: the time, which nodes can be reached
 *   time.c       the cluster's time, and the ballots that are drawn from it
 *   step.c       one step of an operation: its effects, what follows
 *   network.c    what the peers report; maps and calls
 *   strangers.c  whether who answers is who was meant
 *   resolve.c           asks what became of a transaction
 *   results.c           an operation's outcome, in the caller's terms */
#ifndef SHERD_CLIENT_ENGINE_ENGINE_PARTS_H
#define SHERD_CLIENT_ENGINE_ENGINE_PARTS_H

#include "client/base/timers.h"
#include "client/engine/congestion.h"
#include "client/engine/hedge.h"
#include "client/engine/maps.h"
#include "client/engine/pace.h"
#include "client/engine/resolve.h"
#include "client/net/call_ids.h"
#include "client/net/peers.h"
#include "client/value/codes.h"
#include "client/value/compute.h"
#include "client/value/pieces.h"
#include "coord/operation/operation.h"

enum {
    SHERD_RUNS_CHUNK = 64,
    SHERD_RUNS_CHUNKS_MAX = 64, /* operations beyond 4032 at once wait, see is_urgent() */
    SHERD_WRITES_MAX = 55 * SHERD_RUNS_CHUNK, /* of these, see next_to_start() */
    SHERD_BUCKETS = 1024,                     /* of keys being written */
    SHERD_CALLS_MAX = 4096,
    SHERD_GREET_US = 200000,
    SHERD_IDLE_US = 1000000, /* a map that no node has confirmed for so long may be an old one */
    SHERD_BULKY_BYTES = 8 << 10, /* a turn of such values is too much for the nearest caches */
};

enum sherd_timer_kind { SHERD_TIMER_RUN = 1, SHERD_TIMER_CALL };

/* What has yet to be told to an operation. Events that follow from effects go through this, so that
 * no step runs inside another. */
struct sherd_inbox {
    struct sherd_run *next;
    bool queued;
    bool start, map;
    bool follows; /* `follow` is to be told, `outcome` with it */
    enum sherd_event_kind follow;
    enum sherd_outcome outcome;
    uint16_t round; /* of the two sets */
    uint32_t unsent, gone;
};

/* A running operation, pooled. */
struct sherd_run {
    struct sherd_operation op; /* op.key is `key` */
    struct sherd_op *user;     /* NULL: answered already */
    uint32_t index, generation;
    bool active, is_write;
    struct sherd_timer timer;
    struct sherd_inbox inbox;
    struct sherd_map_ref *bound; /* holds op.map */
    struct sherd_pace_share share;
    struct sherd_flight flight;

    /* One writer per key: leaders are in the bucket of their key, the rest wait behind them. */
    bool is_follower;
    bool is_overtaken; /* a follower that its leader overwrites (`coalesce`); these come first */
    struct sherd_run *next_leader, *first_follower, *last_follower, *next_follower;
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
    uint64_t evicting_bytes;      /* its part of the engine's */
    struct sherd_bytes value;     /* to be written: the caller's, or in `made` */
    struct sherd_namespace rules; /* for what is written; zero: none */
    struct sherd_joined decoded;  /* the current value; malloc'ed */
    uint8_t *made;                /* the new one, where the client makes it */
    int64_t number;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

struct sherd_call {
    struct sherd_timer timer;
    struct sherd_call *next; /* free, or failed */
    uint32_t index, generation;
    bool active, failed;
    const struct sherd_peer *peer;
    sherd_call_done *done;
    void *context;
};

struct sherd_engine {
    struct sherd_peers peers;
    struct sherd_timers timers;
    struct sherd_codes codes;
    struct sherd_map_ref *map;
    char ns_name[SHERD_NAMESPACE_BYTES_MAX]; /* of the callers' keys; empty: they are as nodes know
                                                them, and no rules hold for them */
    const struct sherd_namespace *ns; /* ... as the map has it; NULL: it does not, or no name */
    uint64_t ns_missing_us;           /* since when it does not */
    bool must_connect;                /* to the nodes of a new map */
    uint64_t connect_us;              /* when to try again what failed of it; 0: nothing did */
    int connect_error;                /* why it did, or 0 */
    uint64_t check_peers_us;          /* when to look for connections to the wrong node next */
    bool doubts_keeper;
    uint64_t map_asked_us;
    uint64_t seeds_until_us; /* polled time: until then silent seeds may outvote the others */
    uint64_t version_asked;  /* the newest map that a node told of, and was asked for */
    uint64_t version_told;   /* ... asked for or not, since it last woke up */
    uint64_t wake_until_us;  /* until then it waits to hear whether its map is the newest */
    bool has_woken;          /* that wait has begun, and no operation has left the queue since */
    uint64_t caught_up_us;   /* when such a wait without an operation ended last */
    uint64_t greet_until_us; /* until then nodes that are not `tried` are waited for */
    size_t map_turn;         /* of the peer asked last */
    /* If so, a step need not look at the nodes of its key. Set in each turn, once stragglers and
     * late nodes have been marked; cleared at once when a session ends, or a map comes. */
    bool are_all_well;

    struct sherd_hlc clock;
    struct sherd_met met;
    uint64_t client, random_state;
    size_t pins; /* sherd_engine_pin() */
    struct sherd_cluster_time time;
    uint64_t now_us, wall_ms; /* of this turn: monotonic, and the cluster's */

    struct sherd_run *chunks[SHERD_RUNS_CHUNKS_MAX];
    uint32_t chunk_count;
    struct sherd_run *free_runs;
    struct sherd_run *leaders[SHERD_BUCKETS];
    struct sherd_run *inbox_first, *inbox_last;
    size_t active_runs, active_writes;
    bool lacks_run; /* this turn found no memory for another; the next one tries again */
    struct sherd_op *waiting_first, *waiting_last; /* submitted, not started */
    /* Up to this one they are writes that found no place, or urgent: those are at the head, and
     * never passed. NULL: none are. */
    struct sherd_op *passed_last;
    size_t waiting_count;
    uint64_t forgotten_count; /* waiting operations that their callers took back, ever */
    uint64_t waiting_checked_us;
    /* With more under way than a processor's cache holds, each copy comes from memory, and answers
     * wait so long behind others that healthy nodes are taken for stragglers. */
    struct sherd_pace pace;
    struct sherd_congestion congestion;
    uint64_t evicting_bytes; /* of the values that evictions read */

    struct sherd_call **calls;
    uint32_t call_count, call_capacity;
    struct sherd_call *free_calls, *failed_calls;
    size_t active_calls;
    struct sherd_resolver *resolvers;

    struct sherd_hedge hedge; /* in the time in which the owner polled */
    uint64_t read_bytes;      /* the mean size of the values that callers got lately */
    uint64_t feared_bytes;    /* reads count as so large at least; each halves it: a slow start */
    uint32_t straggler_us;    /* at least; what holds now is the peers' */
    uint32_t timeout_ms;

    int self_node;
    char self_endpoint[SHERD_ENDPOINT_BYTES_MAX], keeper[SHERD_ENDPOINT_BYTES_MAX];
    sherd_push_handler *push;
    void *push_context;

    pid_t opener;
    bool is_polling;
    int finished;      /* operations, in this poll */
    bool happened;     /* something that a poll should return for */
    uint64_t flush_us; /* when something queued must leave */
    struct sherd_engine_stats stats;
};

/* runs.c */
/* Whether the first operation that waits, if any, has more than half of its time left. */
bool sherd_runs_can_wait(const struct sherd_engine *e);
struct sherd_run *sherd_run_of(const struct sherd_engine *e, uint32_t index);
/* The operation that a request's id is of, if it is still under way; else NULL. */
struct sherd_run *sherd_run_of_id(const struct sherd_engine *e, uint64_t id);
bool sherd_runs_can_start(const struct sherd_engine *e);
void sherd_runs_start_waiting(struct sherd_engine *e);
void sherd_runs_expire_waiting(struct sherd_engine *e);
void sherd_run_release(struct sherd_engine *e, struct sherd_run *run);
/* Frees the run. Returns its operation, which is still to be ended. */
struct sherd_op *sherd_run_drop_follower(struct sherd_engine *e, struct sherd_run *run);
void sherd_run_drop_decoded(struct sherd_run *run);
/* Writes that were answered at q wait no more for the other nodes: their COMMITs are queued. */
void sherd_runs_end_answered(struct sherd_engine *e);
void sherd_runs_fini(struct sherd_engine *e);

/* env.c */
uint64_t sherd_engine_random(struct sherd_engine *e);
/* Whether all holders can be reached, in the lives that the map knows, none slow or overdue. */
bool sherd_engine_are_all_well(const struct sherd_engine *e);
void sherd_run_env(struct sherd_engine *e, const struct sherd_run *run,
                   const struct sherd_event *event, struct sherd_env *env);

/* time.c */
/* Estimates the time anew from the clocks of the nodes that can be reached. */
void sherd_engine_update_time(struct sherd_engine *e);
/* True while it is worth waiting a moment for more nodes to tell their time. */
bool sherd_engine_doubts_time(const struct sherd_engine *e);
void sherd_engine_renew_if_due(struct sherd_engine *e);

/* step.c */
void sherd_run_step(struct sherd_engine *e, struct sherd_run *run, const struct sherd_event *event);
void sherd_run_timer(struct sherd_engine *e, struct sherd_run *run);
/* Learns from the time that an answer to a READ has taken. */
void sherd_run_note_answer(struct sherd_engine *e, struct sherd_run *run, uint8_t slot);
/* Makes the new value, which op.meta describes, smaller, if that is wanted and worth it. */
void sherd_run_pack(struct sherd_run *run);
/* What is in its inbox, now, and out of turn. Never within a step. */
void sherd_run_tell(struct sherd_engine *e, struct sherd_run *run);
/* Tells the slot's node that its shard was of no use; `flag`: SHERD_CHECK or SHERD_SUSPECT. If that
 * cannot be sent, the next reader will find the same. */
void sherd_run_report_shard(struct sherd_engine *e, const struct sherd_run *run, uint8_t slot,
                            uint8_t flag);
void sherd_inbox_put(struct sherd_engine *e, struct sherd_run *run);
void sherd_inbox_slots(struct sherd_engine *e, struct sherd_run *run, uint32_t unsent,
                       uint32_t gone);
bool sherd_inbox_drain(struct sherd_engine *e); /* whether there was anything */

/* Whether the callers' namespace is in no map so far: it may have been made a moment ago. */
static inline bool sherd_engine_lacks_namespace(const struct sherd_engine *e)
{
    return e->ns_name[0] != '\0' && e->map && !e->ns;
}

static inline bool sherd_engine_is_busy(const struct sherd_engine *e)
{
    return e->active_runs > 0 || e->active_calls > 0 || e->waiting_first;
}

/* True if the cluster's time stepped back so far that the engine needs a new client id. It switches
 * once it is idle. */
static inline bool sherd_engine_must_renew(const struct sherd_engine *e)
{
    return sherd_hlc_is_stranded(&e->clock, e->wall_ms) && e->pins == 0;
}

static inline bool sherd_engine_was_idle(const struct sherd_engine *e)
{
    return e->now_us > e->peers.ponged_us + SHERD_IDLE_US;
}

static inline bool sherd_engine_is_behind(const struct sherd_engine *e)
{
    return e->map && e->version_told > e->map->map->version;
}

/* strangers.c */
void sherd_engine_ask_stranger(struct sherd_engine *e, struct sherd_peer *p); /* if it is one */
/* Whether it is told nothing of keys, and what it says of them does not count. Then it is asked for
 * its map, too. */
bool sherd_engine_ignores(struct sherd_engine *e, struct sherd_peer *p);
/* Requests for keys: `p`, which may be NULL, is READY and not ignored. */
bool sherd_engine_may_send(struct sherd_engine *e, struct sherd_peer *p);
/* Whether it has shown the map of another cluster. */
bool sherd_engine_is_foreign(const struct sherd_engine *e, const struct sherd_peer *p);
/* In each turn: counts the seeds again, and ends connections that lead to the wrong node. */
void sherd_engine_check_peers(struct sherd_engine *e);
/* `p` has shown a map of `cluster`; 0: none. */
void sherd_engine_note_cluster(struct sherd_engine *e, struct sherd_peer *p, uint64_t cluster);

/* Before `next` takes the place of the map that is held. */
void sherd_engine_note_replaced(struct sherd_engine *e, const struct sherd_map *next);
/* Whether the map that this one has shown may be the first. */
bool sherd_engine_seeds_agree(const struct sherd_engine *e, const struct sherd_peer *with);

/* network.c */
enum { SHERD_MAP_AGAIN_US = 5000 }; /* between two questions for a map, at least */
extern const struct sherd_peer_handlers sherd_engine_handlers;
void sherd_engine_connect(struct sherd_engine *e); /* to the nodes of the map */
bool sherd_engine_ask_map_of(struct sherd_engine *e, struct sherd_peer *p); /* false: it cannot */
void sherd_engine_ask_map(struct sherd_engine *e, const struct sherd_partition *p, uint32_t slots);
void sherd_calls_fail(struct sherd_engine *e); /* tells `done` of those that failed */
void sherd_call_timer(struct sherd_engine *e, struct sherd_call *call);
void sherd_calls_fini(struct sherd_engine *e);

/* results.c: tells the caller; op->done may submit again. */
void sherd_run_answer(struct sherd_engine *e, struct sherd_run *run);
void sherd_op_end(struct sherd_engine *e, struct sherd_op *op, enum sherd_outcome outcome);

static inline uint64_t sherd_run_tag(const struct sherd_run *run)
{
    return (uint64_t)run->generation << 32 | (uint64_t)run->index << 16;
}

#endif
