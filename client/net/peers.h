/* peers.h - one link per node: connections, sessions, batches out, messages in, PINGs.
 *
 *   DOWN --connected--> GREETING --PONG--> READY        --disconnected--> DOWN
 *                          '<--STALE(SESSION), another incarnation--'
 *
 * A session is one stretch of messages that a node takes in order, each at most once (PROTOCOL 2):
 * random, new at every connection, whenever the node does not know it any more, and whenever the
 * node turns out to be another life of itself. Only a READY peer is sent requests: its incarnation
 * is known. (The keeper has none, and is READY once connected.)
 *
 * A node answers in order, so one PING tells about all requests before it: how many bytes are still
 * on the way (the window), and whether the node is late: a PING older than a second of the time in
 * which the owner polled, or than two while other answers still come.
 *
 * Peers that are well, and were sent nothing since their last PING, take turns: SHERD_ROTA_PEERS
 * of them are PINGed in each period. So a large cluster costs no more PINGs than a small one.
 *
 * Nothing here blocks but sherd_peers_wait(). Handlers are called from inside most functions; they
 * may add requests and PINGs, but neither connect nor disconnect. */
#ifndef SHERD_CLIENT_NET_PEERS_H
#define SHERD_CLIENT_NET_PEERS_H

#include <sherd/sherd.h>

#include "client/net/links.h"
#include "client/net/outbox.h"
#include "client/net/stats.h"
#include "client/net/wave.h"
#include "coord/base/ballot.h"
#include "coord/base/cluster_time.h"
#include "coord/map/map.h"
#include "coord/wire/message.h"

enum {
    SHERD_PINGS_MAX = 16, /* on the way to one node */
    SHERD_ROTA_PEERS = 8,
    SHERD_NO_PEER_NODE = -1,
    SHERD_LATE_US = 1000000,
};

enum sherd_peer_state { SHERD_PEER_DOWN, SHERD_PEER_GREETING, SHERD_PEER_READY };

struct sherd_peer {
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    int node; /* id, SHERD_KEEPER, or SHERD_NO_PEER_NODE: a seed that no map names */
    enum sherd_peer_state state;
    uint64_t session, incarnation;

    struct sherd_link *link;
    uint64_t attempt_us; /* when the last attempt to connect began */
    uint64_t ready_us;   /* when the node first answered in this session */
    struct sherd_refusal refusal;
    uint8_t wire_version; /* of this connection */

    struct sherd_batch batch;
    struct sherd_unsent {
        uint64_t id;
        uint8_t slot;
    } * queued; /* those of the batch that want an answer */
    size_t queued_count;
    /* ... and those of this session that have left it. Too many once an answer was lost; a RESERVE
     * is not counted, though it may get a STALE. */
    size_t unanswered;
    bool urgent;        /* somebody waits for an answer to something in the batch */
    uint64_t queued_us; /* since when the batch has something */
    struct sherd_wave wave;
    struct sherd_outbox outbox;

    struct sherd_ping {
        uint64_t id, bytes, polled_us, now_us;
    } pings[SHERD_PINGS_MAX]; /* on the way, a ring */
    unsigned ping_first, ping_count;
    uint64_t pinged_us, pinged_bytes;
    uint64_t ponged_id;  /* of the last PING that was answered */
    uint64_t heard_us;   /* when it answered anything last, in polled time */
    uint64_t last_clock; /* the hybrid logical clock of its last message */
    struct sherd_node_clock clock;
    uint64_t sent_bytes, answered_bytes;
    uint64_t cluster;      /* of the map that it showed last in this session; 0: none */
    uint64_t vote;         /* ... or before it, if that connection was given up and not lost */
    uint64_t sought;       /* a life that was looked for here since the last check; 0: none */
    uint64_t replaced;     /* a life that a map had here, and the next did not; 0: none */
    bool lacks_map;        /* has said so, in this session */
    uint64_t map_asked_us; /* it was asked to; 0: not yet */
    bool tried;            /* was READY, or an attempt failed; anew when it changed in a pause */
    bool is_used;          /* was sent a request since its last PING */
    bool late;             /* does not answer PINGs in time */
    bool straggling;       /* missed the straggler deadline last time */
    /* Round trip of PINGs: the longest, which each later one makes a quarter less. */
    uint64_t peak_us;
    uint64_t least_us; /* ... and this session's shortest, in real time; 0: there was none */
    bool slow;         /* takes much longer than most: read from the others, as long as they can */
    bool overdue;      /* made a read hedge, and may be slow: its next PONG tells */
    uint8_t busy_percent; /* as its last PONG said (coord/base/strain.h) */
    bool is_busy;         /* much more than most, so reads prefer the others */
};

struct sherd_peer_handlers {
    /* The answer's entries may be changed; its frames taken from `in`. */
    void (*answer)(void *owner, struct sherd_peer *p, struct sherd_answer *a,
                   struct sherd_incoming *in);
    void (*push)(void *owner, struct sherd_peer *p, const struct sherd_request *r);
    /* It never left this process. `why`: a negative errno. */
    void (*unsent)(void *owner, uint64_t id, uint8_t slot, int why);
    void (*gone)(void *owner, struct sherd_peer *p); /* nothing on the way will be answered */
    /* The server has done nothing with what is on the way; `gone` follows. */
    void (*ignored)(void *owner, struct sherd_peer *p);
    void (*ready)(void *owner, struct sherd_peer *p);
    void (*newer_map)(void *owner, struct sherd_peer *p, uint64_t version);
};

struct sherd_peers {
    struct sherd_links links;
    unsigned untidy_turns; /* in which there was too much input to tidy the links */
    struct sherd_peer **list;
    size_t count, capacity;
    struct sherd_peer *by_node[SHERD_NODES_MAX];
    struct sherd_peer *keeper;
    const struct sherd_peer_handlers *handlers;
    void *owner;
    struct sherd_incoming incoming;
    struct sherd_answer answer; /* scratch */
    struct sherd_engine_stats *stats;
    struct sherd_hlc *clock;
    uint64_t map_version; /* for envelopes, the owner sets it */
    uint64_t window_bytes, straggler_us;
    uint64_t round_trip_us; /* the highest `least_us`, as of the last tick */
    uint64_t last_ping_id;
    uint64_t now_us, wall_ms, polled_us; /* of this turn, the owner sets them */
    uint64_t tick_us;
    size_t rota_first;   /* the first place in `list` whose turn it is to be PINGed */
    uint64_t rota_us;    /* ... since then */
    uint64_t ponged_us;  /* when the newest PING left that was answered */
    bool is_back;        /* this turn follows a pause, with nothing under way; the owner sets it */
    uint64_t changed_us; /* the last such turn that found a look-up or a connection changed */
    bool are_clocks_stale; /* the owner is to estimate the time anew, and clears this */
    uint64_t stepped_us;   /* when a node's clock was last found to have stepped; 0: never */
    uint64_t wave_us;      /* when the last wave left; 0: the next waits for nobody */

    struct sherd_wire_versions versions;  /* that this side speaks */
    uint64_t refused_us;                  /* when a server last refused; 0: never */
    void (*on_refusal)(const char *text); /* may be NULL; the owner sets it */
};

/* Zeroed but for window_bytes, straggler_us, handlers, owner, stats and clock. `context`: NULL: a
 * shared one. 0, or negative errno. */
int sherd_peers_init(struct sherd_peers *ps, void *zmq_context);

/* Sends what is queued and has credit, for at most 200 ms after it, and closes. Calls no handler.
 */
void sherd_peers_fini(struct sherd_peers *ps);

/* The peer of an endpoint, made when there is none. -EINVAL: not an endpoint; -ENOMEM. */
int sherd_peers_connect(struct sherd_peers *ps, const char *endpoint, int node);
void sherd_peers_disconnect(struct sherd_peers *ps, struct sherd_peer *p);

/* NULL: there is none. */
struct sherd_peer *sherd_peers_at(const struct sherd_peers *ps, const char *endpoint);

/* Node SHERD_KEEPER is the keeper. NULL: not known. */
static inline struct sherd_peer *sherd_peers_of(const struct sherd_peers *ps, uint16_t node)
{
    if (node == SHERD_KEEPER) return ps->keeper;
    return node < SHERD_NODES_MAX ? ps->by_node[node] : NULL;
}

static inline bool sherd_peer_is_reachable(const struct sherd_peer *p, bool stragglers_too)
{
    return p && p->state == SHERD_PEER_READY && !p->late && (stragglers_too || !p->straggling);
}

/* False if no server can be refusing. It costs nothing. */
static inline bool sherd_peers_may_refuse(const struct sherd_peers *ps)
{
    return ps->refused_us != 0 && ps->now_us <= ps->refused_us + SHERD_REFUSAL_LAPSE_US;
}

/* DENIED or INCOMPATIBLE if this server refuses the client as a whole, else OK. `p` may be NULL. */
static inline enum sherd_outcome sherd_peer_refusal(const struct sherd_peers *ps,
                                                    const struct sherd_peer *p)
{
    return p ? sherd_refusal_outcome(&p->refusal, ps->now_us) : SHERD_OK;
}

/* Queues a request; see sherd_batch_add for `frame`. 0, or, when it was not queued (the handler
 * `unsent` is not called): -ENOTCONN, -ENOMEM, -EAGAIN: late or straggling, and its window is full.
 */
int sherd_peer_add(struct sherd_peers *ps, struct sherd_peer *p, const struct sherd_request *r,
                   zmq_msg_t *frame);
void sherd_peer_ping(struct sherd_peers *ps, struct sherd_peer *p);

/* Of one that is not DOWN, nor inproc: its connection is made anew. Not from a handler. */
void sherd_peer_give_up(struct sherd_peers *ps, struct sherd_peer *p);

/* Takes what has arrived, a bounded part of it. Makes lost connections again. */
void sherd_peers_receive(struct sherd_peers *ps);

/* Sends batches: all, or those that somebody waits for or that have waited a millisecond. Returns
 * when it must be called again. */
uint64_t sherd_peers_flush(struct sherd_peers *ps, bool all);

/* Until when, at most, a flush had better wait for answers (wave.h). 0: it need not. */
uint64_t sherd_peers_gather_until(const struct sherd_peers *ps);

/* PINGs, more often while `busy`, and judges who is late or slow; call it after receive. Cheap most
 * of the time. */
void sherd_peers_tick(struct sherd_peers *ps, bool busy);

/* Whether some node that is waited for has its window full: start nothing new. */
bool sherd_peers_are_full(const struct sherd_peers *ps);

/* Whether three of the nodes that can be reached, or all of them, have something left to answer. If
 * fewer have, it is they that keep operations waiting, and not the link. */
bool sherd_peers_are_loaded(const struct sherd_peers *ps);

/* The owner may not poll for long: a grant that it did not use would keep others waiting. */
void sherd_peers_withdraw(struct sherd_peers *ps);

/* Whether something waits for the credit of a node that is not late. */
bool sherd_peers_are_holding(const struct sherd_peers *ps);

/* Whether some node is not `tried` yet. */
bool sherd_peers_are_greeting(const struct sherd_peers *ps);

/* Whether something may be waiting that the epoll descriptor does not show. */
bool sherd_peers_must_check(const struct sherd_peers *ps);

/* When to receive next, even if nothing is under way or arrives. UINT64_MAX: never. */
uint64_t sherd_peers_look_us(const struct sherd_peers *ps);

/* Sleeps until something arrives, at most `wait_us`. 0 or negative errno. */
int sherd_peers_wait(struct sherd_peers *ps, uint64_t wait_us);

/* Of peers_judge.c, for peers.c. */
void sherd_peer_note_pong(struct sherd_peers *ps, struct sherd_peer *p,
                          const struct sherd_ping *answered);
void sherd_peers_judge(struct sherd_peers *ps); /* sets `late`, `slow` and `is_busy` of all */

#endif
