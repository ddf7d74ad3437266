/* service_parts.h - the inside of a service, shared by the files that make it up:
 *   service.c   sockets, turns, sessions, batches of answers
 *   requests.c  one request to one key; SEAL, LIVE and the small ones
 *   pages.c     LIST
 *   walker.c    the slow walk over the store: expiry, bounds, tombstones
 *   skew.c      whether this node's clock is ahead of the others'
 *   scrub.c     reads all shards again; LIST DIGEST
 *   records.c   the store's records, when they may be damaged
 *   stats.c     STATS
 *   notes.c     the store, and what is kept in it beside the records
 *   old_copy.c  a store that has gone back in time, or was replaced
 *   budget.c    how much memory there is
 *   credit.c    how much each session may send
 *   pressure.c  what goes from a cache
 *   expired.c   what has expired in a cache */
#ifndef SHERD_SERVER_SERVICE_SERVICE_PARTS_H
#define SHERD_SERVER_SERVICE_SERVICE_PARTS_H

#include "coord/replica/partition.h"
#include "server/cache/evict.h"
#include "server/common/digest.h"
#include "server/common/rate.h"
#include "server/common/router.h"
#include "server/node/serial.h"
#include "server/node/tiers.h"
#include "server/node/witness.h"
#include "server/service/changes.h"
#include "server/service/grants.h"
#include "server/service/prefault.h"
#include "server/service/queue.h"
#include "server/service/service.h"
#include "server/service/sessions.h"
#include "server/service/suspects.h"
#include "server/service/turn_limit.h"
#include "server/service/unreadable.h"
#include "server/store/slice.h"
#include "server/store/store.h"

enum {
    SHERD_TURN_MESSAGES = 128,     /* of a turn: bounds the latency of answers, shares one sync */
    SHERD_TURN_MESSAGES_MAX = 384, /* ... where a sync takes longer than they do */
    SHERD_TICK_MS = 100,
    SHERD_SERVICE_GROUP = 32, /* requests of a message that are looked at together */
    SHERD_UNDECIDED_QUEUE_MAX = 1 << 20,
    SHERD_REPAIR_QUEUE_MAX = 1 << 16,
    SHERD_DEAD_QUEUE_MAX = 1 << 16,
    SHERD_LAST_KEYS = 16, /* named in STATS */
};

/* What was refused or odd, by kind: for STATS. */
#define SHERD_COUNTER_MAP(X)                                                               \
    X(bad_message)     /* not ours, or beyond a limit */                                   \
    X(unknown_session) /* a session that was forgotten, or of another life of this node */ \
    X(repeated)        /* a message number seen before */                                  \
    X(stale_epoch)                                                                         \
    X(stale_sealing)                                                                       \
    X(stranger)                                                                            \
    X(lost_partition)                                                                      \
    X(lost_values) /* markers of a loss (PROTOCOL 7.8); a retry counts again */            \
    X(nack_ballot)                                                                         \
    X(nack_version)                                                                        \
    X(full)                                                                                \
    X(clock)                                                                               \
    X(undecided_limit)                                                                     \
    X(different_value) /* one ballot, two values: a broken client */                       \
    X(damaged)         /* a shard came that does not fit its CRC */                        \
    X(bad_request)     /* not for this kind of socket, or not for a node */                \
    X(map_refused)                                                                         \
    X(no_memory)                                                                           \
    X(store_fault)     /* the store refuses changes, or lost those of a turn */            \
    X(reply_full)      /* shards were asked for, of which a reply had too many already */  \
    X(answers_dropped) /* the peer is gone, does not read, or has asked for too much at once */

struct sherd_counters {
#define X(name) uint64_t name;
    SHERD_COUNTER_MAP(X)
#undef X
};

/* The last keys that something happened to, each once. */
struct sherd_last_keys {
    unsigned next;                  /* place of the next one */
    uint16_t size[SHERD_LAST_KEYS]; /* 0: the place is free */
    uint8_t key[SHERD_LAST_KEYS][SHERD_KEY_BYTES_MAX];
};

/* Shards that did not fit their CRC when they were read, and partitions that were forgotten. */
struct sherd_damage {
    uint64_t shards, partitions;
    struct sherd_last_keys keys;
    uint8_t key_now[SHERD_KEY_BYTES_MAX]; /* being looked at */
    struct sherd_unreadable unreadable;
};

/* READs that said SHERD_SUSPECT. */
struct sherd_suspicion {
    uint64_t reports;
    struct sherd_suspects suspects;
    struct sherd_last_keys keys;
};

/* Where scrub stands. */
struct sherd_scrub {
    struct sherd_rate rate; /* 0 bytes a second: it is off */
    uint64_t again_ms, rounds, bytes;
    unsigned partitions_done; /* of this round */
    struct sherd_store_key at;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* Where a background scan stands. Each tier has its own, so that a large disk does not delay the
 * collection of a cache's tombstones. */
struct sherd_walk {
    uint64_t again_ms;
    unsigned visited, gone;       /* records, in the last tick */
    uint64_t began_ms, walked_ms; /* wall clock, when this walk and the one before began */
    uint64_t all_chunks_ms;       /* when the next walk is to look after all chunks */
    bool all_chunks;              /* this one is */
    struct sherd_store_key at;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* Where the search for the expired values of a cache goes on, and when. */
struct sherd_expired_search {
    uint16_t partition; /* counted from the namespace's first */
    uint64_t hash, again_ms;
};

/* What this node may let go from a cache namespace. */
struct sherd_cache {
    uint16_t ns;               /* its number */
    struct sherd_evict led;    /* keys whose lowest slot is here */
    struct sherd_evict others; /* keys of which readers ask for the shard here, too */
    struct sherd_evict unread; /* the rest: this node cannot tell which of them are warm */
    uint64_t bytes;            /* that it took here when room was last wanted */
    bool is_lopsided;          /* then, partitions of `unread` were far fuller than the others */
    bool sheds;                /* parity goes: shed_parity, and little room. Then there are ... */
    struct sherd_evict whole;  /* those of `led` that have their parity */
    enum sherd_heat goes;      /* what is this warm, or colder, goes now */
    size_t looks;              /* left of this round through `whole` */
    uint64_t whole_ms, unshed; /* when `whole` was made, and signals->unshed then */
    struct sherd_expired_search expired;
};

struct sherd_budget {
    uint64_t bytes;       /* of the process */
    uint64_t spare;       /* service.h */
    bool is_beside_disk;  /* the process maps a store on disk */
    int messages_max;     /* that wait, of one connection */
    uint64_t window;      /* credit that each session has without asking */
    uint64_t copied;      /* of a reply: shards beyond are shared, but for small ones */
    uint64_t peak;        /* most bytes that the store had since free pages were given back */
    uint64_t trimmed;     /* fewest bytes that were resident since then */
    uint64_t due_ms;      /* it is looked at again then ... */
    uint64_t due_traffic; /* ... or at so many bytes in and out */
    struct sherd_largest {
        uint32_t value, shard; /* bytes */
    } lately, in_period;       /* lately: also in the period before */
    uint64_t period_end_ms;
    struct sherd_prefault prefault;
};

/* What readers find under a key of a cache. All zero: nothing, or no reader asks here. */
struct sherd_cached {
    bool is_there;        /* it is a value, and has its shard here */
    enum sherd_heat heat; /* NONE, of a value: chosen to go; or repaired, and not yet queued */
    struct sherd_ballot version;
    size_t shard_size;
};

struct sherd_pressure {
    uint64_t going;       /* values that were chosen and are still here, about */
    uint64_t going_bytes; /* of their shards */
    uint64_t went_ms;     /* when one last went or an eviction ran; at first, when one was chosen */
    uint64_t refused; /* the largest shard without room in this turn: it may need more than is kept
                         free */
    uint64_t shed_ms; /* when parity was chosen last */
    bool pressed;     /* there is little room: parity of caches may go, and is not missed */
    struct sherd_cache caches[SHERD_NAMESPACES_MAX]; /* by place in the map */
};

struct sherd_pending_reply {
    void *socket;
    zmq_msg_t identity;
    struct sherd_router_reply reply;
};

/* A ROUTER. To look into one takes two system calls, so it is done only where there is a reason. */
struct sherd_service_socket {
    void *router;
    bool may_have_messages;
};

/* This node's wall clock beside the others', as of this turn. */
struct sherd_skew {
    bool is_unknown;    /* they have not told theirs yet */
    bool is_behind;     /* by more than SHERD_CLOCK_AHEAD_MAX_MS */
    uint64_t lead_ms;   /* 0 if within that, or behind */
    uint64_t agreed_ms; /* monotonic: when that was 0 last */
    bool is_reported;   /* in the log, since then */
};

struct sherd_service {
    const struct sherd_conf *conf;
    struct sherd_progress *progress;
    struct sherd_signals *signals;
    struct sherd_service_socket tcp, inproc;
    int epoll;
    uint64_t now_ms, wall_ms, started_ms, tick_ms;
    uint64_t busy_until_ms; /* SHERD_ANSWER_BUSY */
    struct sherd_hlc clock;
    struct sherd_skew skew;

    struct sherd_store *store; /* the configured one, which also keeps the node metadata */
    struct sherd_tiers tiers;
    bool kept;                 /* it remembers this node from before this process */
    bool unsaved, map_unsaved; /* since the note was saved */
    uint64_t seen_ms;          /* when the node's note was saved last ... */
    uint64_t seen_saved;       /* ... with this `seen` (node_state.h) */
    uint64_t live_saved;       /* ... and `live` */
    struct sherd_serial serial;
    struct sherd_witness witness;
    uint64_t new_incarnation; /* that a replaced store has taken; 0: it keeps its own */
    uint64_t map_incarnation; /* under which the map was sealed: the one that is saved */
    int broken;               /* negative errno: the store cannot be read any more */
    int map_error;            /* negative errno: why the map that came last was not kept */
    int refusal;              /* sherd_service_refusal(), as of the last turn */
    bool has_told_deletion;   /* of the store, in the log */
    struct sherd_partitions partitions;
    struct sherd_partition_state states[SHERD_PARTITIONS];
    uint8_t *map; /* encoded, as sealed last; NULL: none */
    size_t map_size;

    struct sherd_queue undecided, repair, dead, chunks, victims, sheds;
    struct sherd_budget budget;
    struct sherd_pressure pressure;
    struct sherd_changes changes;
    bool undecided_lost, find_undecided; /* the queue lost some; this walk looks for them */
    uint64_t lost_spans; /* bits: counters of server/store/undecided.h that have not been 0 in this
                            walk */
    uint64_t find_again_ms;
    struct sherd_walk walk, memory_walk; /* of `store`, and of the memory tier beside it */
    struct sherd_scrub scrub;
    struct sherd_sessions sessions;
    struct sherd_grants grants;
    struct sherd_counters counters;
    struct sherd_damage damage;
    struct sherd_suspicion suspicion;
    uint64_t requests, messages;
    uint64_t bytes_in, bytes_out; /* through TCP */

    struct sherd_router_message in;
    struct sherd_pending_reply replies[SHERD_TURN_MESSAGES_MAX];
    size_t reply_count;
    uint64_t turn_us, turn_bytes_in; /* the time and `bytes_in` when this turn began */
    uint64_t sync_us;                /* what the last one's sync took */
    struct sherd_turn_limit turn_limit;
    uint64_t slices_end_us;                 /* for the LISTs of this turn; 0: none came yet */
    size_t reply_bytes;                     /* of those that go through TCP */
    struct sherd_writer_buffer page;        /* scratch of LIST */
    uint8_t digest[SHERD_DIGEST_BYTES];     /* ... DIGEST */
    struct sherd_writer_buffer repair_page; /* of LIST REPAIR: the last one, until it has arrived */
    uint64_t repair_pages;                  /* made so far */
};

/* The store that holds a partition's records. */
static inline struct sherd_store *sherd_service_store_of(const struct sherd_service *s,
                                                         uint16_t partition)
{
    return s->tiers.is_in_memory[partition] ? s->tiers.memory : s->store;
}

/* The store that `max_memory` bounds, and from which caches evict. NULL: all is on disk. */
static inline struct sherd_store *sherd_service_memory(const struct sherd_service *s)
{
    if (s->tiers.is_used) return s->tiers.memory;
    return s->store->ops->limit ? s->store : NULL;
}

/* As has_undecided() of store.h, over both tiers. */
static inline bool sherd_service_has_undecided(const struct sherd_service *s, uint64_t clock)
{
    return s->store->ops->has_undecided(s->store, clock) ||
           (s->tiers.is_used && s->tiers.memory->ops->has_undecided(s->tiers.memory, clock));
}

/* Begins a message of answers. False: no memory, which is counted. */
bool sherd_service_begin_reply(struct sherd_service *s, struct sherd_router_reply *reply,
                               uint64_t session, uint64_t credit);

/* For the message in s->in, of a session that is known: counts it, and returns the session's new
 * credit; carries out a RESERVE in it. */
uint64_t sherd_service_take_credit(struct sherd_service *s, uint64_t id);
void sherd_service_reserve(struct sherd_service *s, uint64_t id, uint64_t credit);

/* Sets s->skew, by the clocks of this turn. */
void sherd_service_compare_clocks(struct sherd_service *s);

/* The partition holds this ballot. If it lies in the future, the keeper is told (frozen.h). */
void sherd_service_note_ballot(struct sherd_service *s, uint16_t partition, struct sherd_ballot b);

/* Tells those whose turn has come. */
void sherd_service_grant(struct sherd_service *s);

/* Sets key_hash (0 before the first map) of at most SHERD_SERVICE_GROUP requests, before
 * sherd_service_request gets them, and has the store fetch what they will need. */
void sherd_service_locate(const struct sherd_service *s, struct sherd_request *group, size_t count,
                          const struct sherd_router_reply *reply);

/* One request of a message. `frame` is the frame of its shard, or NULL; moved from when kept. */
void sherd_service_request(struct sherd_service *s, struct sherd_request *r, bool is_local,
                           zmq_msg_t *frame, struct sherd_router_reply *reply);

/* Adds an answer to the reply; counts what does not fit. */
void sherd_service_answer(struct sherd_service *s, const struct sherd_request *r,
                          struct sherd_answer *a, zmq_msg_t *const *framed,
                          struct sherd_router_reply *reply);

/* The store's load() and next() (of the cursor's partition), and what follows when they meet damage
 * (records.c). Negative errno: nothing was read, and nothing is to be answered. */
int sherd_service_load(struct sherd_service *s, const struct sherd_store_key *key, bool with_shards,
                       struct sherd_record *record);
int sherd_service_next(struct sherd_service *s, const struct sherd_store_key *cursor,
                       bool with_shards, struct sherd_store_key *key, struct sherd_record *record);

/* A reader had to leave out this node's shard of the key; later, that shard has been replaced. */
void sherd_service_note_suspect(struct sherd_service *s, const struct sherd_store_key *key);
void sherd_service_clear_suspect(struct sherd_service *s, const struct sherd_store_key *key);

/* What this node remembers of a partition is damaged: it answers no more for it. */
void sherd_service_forget(struct sherd_service *s, uint16_t partition);

/* Notes a key that lacks a shard somewhere, for the background to repair. */
void sherd_service_repair_later(struct sherd_service *s, const struct sherd_store_key *key,
                                uint64_t due_ms);

/* LIST: fills the answer, a PAGE. Its body lives in the service, or behind the end of `reply`, to
 * which the answer must be added next. */
void sherd_service_list(struct sherd_service *s, const struct sherd_request *r,
                        struct sherd_writer_buffer *reply, struct sherd_answer *a);

/* Notes an undecided entry, for the sweep to finish unless it is decided in time. One that does not
 * fit is found by the walk. */
void sherd_service_sweep_later(struct sherd_service *s, const struct sherd_store_key *key,
                               struct sherd_ballot ballot);

/* Takes what is known to be decided off that queue, long before it is due: it stays short. */
void sherd_service_drop_decided(struct sherd_service *s);

/* Whether an entry may have been undecided for longer than any write takes. */
bool sherd_service_has_overdue(const struct sherd_service *s);

/* LIST DIGEST: its body lives in the service. */
void sherd_service_digest(struct sherd_service *s, const struct sherd_request *r,
                          struct sherd_slice slice, struct sherd_answer *a);

/* The memory of the process: sets the bounds of the queues, and the options of its malloc. 0: three
 * quarters of what the machine has, and the control groups that the process is in allow. */
void sherd_service_set_budget(struct sherd_service *s, uint64_t bytes);

/* Sees to it that the process keeps to `max_memory`; cheap in most turns. */
void sherd_service_fit_budget(struct sherd_service *s);

/* Somebody writes this value, whether or not it is taken. */
void sherd_service_note_size(struct sherd_service *s, const struct sherd_request *r);

/* What a key of a cache has, before a request's step on its record; and what comes of the request:
 * a READ makes it warmer, and so does a new value in its place. */
struct sherd_cached sherd_service_cached(struct sherd_service *s, const struct sherd_store_key *key,
                                         const struct sherd_record *record);
void sherd_service_warm(struct sherd_service *s, const struct sherd_store_key *key,
                        const struct sherd_record *record, struct sherd_cached before,
                        const struct sherd_request *r);
/* Begins anew, for namespace `id`. */
void sherd_service_clear_cache(struct sherd_cache *cache, uint16_t id,
                               enum sherd_evict_policy policy);
/* After a map was sealed: caches have come, or gone. */
void sherd_service_fit_caches(struct sherd_service *s);

/* Whether this node has parity of this partition, and lets it go while it is pressed. */
bool sherd_service_sheds(const struct sherd_service *s, uint16_t partition);

/* Marks committed values whose parity was shed here. */
void sherd_service_mark_shed(const struct sherd_service *s, uint16_t partition,
                             struct sherd_record *record);

/* With room again, queues a value that lacks its parity for repair. */
void sherd_service_regain(struct sherd_service *s, const struct sherd_store_key *key,
                          const struct sherd_record *record);

/* Frees some shards of values that have expired in caches; more, the more there are. Only for a
 * store in memory. */
void sherd_service_free_expired(struct sherd_service *s);

/* Chooses what must go, if there is little room left. */
void sherd_service_relieve(struct sherd_service *s);
/* Whether tombstones and bounds take so much room that writes will be refused, unless they go. */
bool sherd_service_must_forget_soon(const struct sherd_service *s);

/* Once the partitions are known; then each tick as much of the scrub as its rate and time allow. */
void sherd_service_begin_scrub(struct sherd_service *s);
void sherd_service_scrub(struct sherd_service *s);

/* A bounded part of the walk. */
void sherd_service_walk(struct sherd_service *s);

/* The floor of a partition, raised to a ballot that is 120 s behind this node's clock (PROTOCOL 8).
 * No higher than is needed: a floor never sinks, and with a clock that is ahead for a moment it
 * would refuse what others write until they are there. */
struct sherd_ballot sherd_service_raise_floor(struct sherd_service *s, uint16_t partition,
                                              struct sherd_ballot to);

/* Opens the store that the configuration names, and takes back what it remembers of this node; if
 * there is nothing, makes sure that the incarnation is remembered. 0, or negative errno, logged. */
int sherd_service_open_store(struct sherd_service *s);

/* The partitions and the map as of the last sync. 0; 1: the store knows nothing of this node;
 * -EPROTO: it is another node's; -EBADMSG: the notes are damaged; other negative errno. */
int sherd_service_restore(struct sherd_service *s);

/* Seals a map, and keeps its bytes. Sets bit p of `drop` for each partition whose data must go. 0,
 * or negative errno of sherd_map_decode() and sherd_partitions_seal(), -ENOMEM: nothing changed. */
int sherd_service_take_map(struct sherd_service *s, struct sherd_bytes bytes,
                           uint8_t drop[SHERD_PARTITIONS / 8]);

/* Saves the notes that have changed, and syncs the store. 0, or negative errno: nothing of this
 * turn counts. */
int sherd_service_sync(struct sherd_service *s);

/* Between turns: takes in what the keeper and the other nodes have said of the store. 0, or the
 * service must end, which is logged. -EPERM: the store is an old copy, which is written down in it.
 * -EREMCHG: it was replaced, and is to be opened again with a new incarnation. */
int sherd_service_heed_keeper(struct sherd_service *s);

/* 0, or the negative errno for which the keeper must not count on this node to seal the next map.
 * The store's fault alone will not do: it ends with a small write, for which even a full disk has
 * room. */
int sherd_service_refusal(const struct sherd_service *s);

/* JSON text, malloc'ed; NULL: no memory. */
char *sherd_service_stats(struct sherd_service *s);

#endif
