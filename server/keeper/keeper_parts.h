/* keeper_parts.h - the inside of a keeper, shared by the files that make it up:
 *   keeper.c        start, stop, the thread's turns, what a decision makes durable
 *   audit.c  whether those who stay hold every value, before others are vacated
 *   load.c   the map that it begins with: of its file, of a node, or none
 *   serve.c  messages: heartbeats, pushes, the small requests
 *   stats.c  STATS */
#ifndef SHERD_SERVER_KEEPER_KEEPER_PARTS_H
#define SHERD_SERVER_KEEPER_KEEPER_PARTS_H

#include <pthread.h>

#include "coord/base/ballot.h"
#include "coord/base/limits.h"
#include "coord/membership/membership.h"
#include "coord/membership/newcomer.h"
#include "server/common/keeper_file.h"
#include "server/common/router.h"
#include "server/keeper/audit.h"
#include "server/keeper/keeper.h"
#include "server/keeper/serials.h"

enum {
    SHERD_KEEPER_TURN_MESSAGES_MAX = 256,
    SHERD_KEEPER_BUSY_TICK_MS = 10, /* while a map is sealed, or an audit runs */
    SHERD_KEEPER_TICK_MS = 100,
    SHERD_KEEPER_RETRY_MS = 1000,   /* after the disk refused a map */
    SHERD_KEEPER_ADOPTED_MS = 2000, /* so long other nodes have to show a newer map than one did */
    SHERD_KEEPER_UNFIT_MS = 10000,  /* none is asked for after one that did not fit */
    SHERD_KEEPER_REFUSAL_SIZE = 224 + SHERD_ENDPOINT_BYTES_MAX, /* the longest text names one */
};

/* What was refused or odd: for STATS. */
#define SHERD_KEEPER_COUNTER_MAP(X)                                                           \
    X(heartbeats)                                                                             \
    X(reports_refused) /* no such node, another cluster, a newer map, newcomer.h, serial.h */ \
    X(bad_message)                                                                            \
    X(bad_request)                                                                            \
    X(maps_published)                                                                         \
    X(write_errors)                                                                           \
    X(messages_dropped) /* the peer is gone or does not read */

/* That a new life is this node, as long as the keeper does not listen to it. */
struct sherd_keeper_claim {
    uint64_t last_ms; /* when one reported last; 0: none since one was taken up */
    uint64_t unseen;  /* the last that reported, and is not seen at the endpoint; 0: none */
    uint64_t first_unseen_ms, last_unseen_ms; /* of such reports */
    struct sherd_sighting seen;
};

struct sherd_keeper_peer {
    zmq_msg_t identity; /* of the connection of the last heartbeat */
    bool known;
    bool has_old_store;         /* a report told of one, and none was taken up since */
    bool was_elsewhere;         /* one came from another endpoint, which was logged */
    uint64_t map_version, live; /* as last reported */
    uint64_t cluster;           /* likewise, also if that was refused */
    uint64_t warned_ms;         /* last log line about a refused report; 0: none */
    uint64_t refused_ms;        /* when the last one was refused that somebody must see to ... */
    char refusal[SHERD_KEEPER_REFUSAL_SIZE]; /* ... and why: follows "node N" */
    struct sherd_keeper_claim claim;
};

struct sherd_keeper {
    const struct sherd_conf *conf;
    struct sherd_sightings *sightings;
    struct sherd_membership membership;
    struct sherd_keeper_file file;
    struct sherd_keeper_serials serials;
    uint8_t *bytes; /* the current map as published; NULL: none */
    size_t size;
    uint64_t live;         /* durably known; membership.map->live may be ahead for a moment */
    uint64_t hold_ms;      /* after a write error, or any node's map: no decision before */
    int write_error;       /* negative errno of the last attempt, or 0 */
    uint64_t unfit_ms;     /* no map is asked for before this: the last did not fit */
    uint64_t sealing_ms;   /* when the current map was published */
    uint64_t asked_due_ms; /* `due_ms` of the map for which nodes were last asked to report */
    uint64_t now_ms;       /* of the turn, monotonic */
    struct sherd_hlc clock;
    struct sherd_auditor auditor;
    bool is_auditing, has_failed_audits;

    pthread_t thread;
    void *socket, *stop_in, *stop_out; /* ROUTER; PAIR in the thread, PAIR of who stops it */
    struct sherd_router_message in;
    struct sherd_router_reply reply, push;
    struct sherd_keeper_peer peers[SHERD_NODES_MAX];
    struct sherd_keeper_counters {
#define X(name) uint64_t name;
        SHERD_KEEPER_COUNTER_MAP(X)
#undef X
    } counters;
};

/* Takes the directory, and begins with its map, or without one. Errors: as sherd_keeper_start. */
int sherd_keeper_load(struct sherd_keeper *k, bool init);

/* Starts the machine anew, with membership.next as its map. Of `config` only `init` and
 * `provisional` count. */
void sherd_keeper_begin(struct sherd_keeper *k, struct sherd_membership_config config);

/* Whether such a map of a node is to become the provisional one: it is newer, or more nodes are of
 * its cluster. */
bool sherd_keeper_wants(const struct sherd_keeper *k, uint64_t cluster, uint64_t version);

/* Makes it that, if it is wanted. 0, also if it is not; -EBADMSG, -ENOMEM, -EINVAL: it does not fit
 * the configuration (logged). */
int sherd_keeper_adopt(struct sherd_keeper *k, struct sherd_bytes encoded);

/* As sherd_newcomer_judge, and sees to what that needs to know. UNSEEN only after some seconds:
 * until then it is EARLY. */
enum sherd_newcomer sherd_keeper_judge(struct sherd_keeper *k, const struct sherd_report *r);

/* Takes what has arrived, at most SHERD_KEEPER_TURN_MESSAGES_MAX. Returns 0, or negative errno:
 * the socket is broken. */
int sherd_keeper_serve(struct sherd_keeper *k);

/* Tells every node heard of what it lacks: the current map, or that it is live. */
void sherd_keeper_push_all(struct sherd_keeper *k);

/* Has all of them report at once. */
void sherd_keeper_ask_all(struct sherd_keeper *k);

/* JSON, for free(); NULL: no memory. */
char *sherd_keeper_stats(const struct sherd_keeper *k);

#endif
