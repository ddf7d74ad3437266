/* fake_cluster.h - nodes in one thread, for tests of the client: real sockets, real participants, a
 * memory that is a list. Nodes can be told to misbehave. */
#ifndef SHERD_TESTS_FAKE_CLUSTER_H
#define SHERD_TESTS_FAKE_CLUSTER_H

#include <pthread.h>
#include <sherd/base.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum { FAKE_NODES_MAX = 8, FAKE_BABBLE = 200, FAKE_CLUSTER_ID = 7 };

/* How a node behaves; set from any thread. */
enum fake_mode {
    FAKE_GOOD,
    FAKE_DOWN,       /* its socket is closed; what it knew is forgotten */
    FAKE_SILENT,     /* takes everything, answers nothing */
    FAKE_SLOW,       /* looks at its messages only ten times a second */
    FAKE_PAUSED,     /* does not look at them at all */
    FAKE_BROKEN,     /* a bit of every shard it sends is wrong */
    FAKE_WRONG,      /* likewise, but with a CRC that fits */
    FAKE_GARBAGE,    /* sends malformed messages before each answer */
    FAKE_BABBLING,   /* sends FAKE_BABBLE empty messages after each answer */
    FAKE_REPEATING,  /* sends every message twice */
    FAKE_FORGETFUL,  /* refuses every third message of a session: STALE(SESSION) */
    FAKE_FULL,       /* NACKs every PREPARE that may not use the reserve */
    FAKE_LIAR,       /* answers for all slots, whatever it was asked for */
    FAKE_BUSY,       /* says with its pages that it has clients */
    FAKE_HURRIED,    /* ... that it is in a hurry */
    FAKE_UNFILTERED, /* lists keys whatever their prefix */
    FAKE_BEHIND,     /* has not sealed the map: STALE(EPOCH) to each LIST of keys */
    FAKE_FOREIGN,    /* shows the map of another cluster */
    FAKE_BOASTING, /* says with each message that it has a map of a version that there cannot be */
    FAKE_REVOKING, /* NACK(DENIED) to every request */
    FAKE_FORBIDDING, /* ... but PING and GET_MAP */
    FAKE_NEWER,      /* speaks only the wire versions 200 and 201 */
};

struct fake_node;

struct fake_cluster {
    void *context;
    atomic_uint k, m; /* their sum stays */
    unsigned n;
    atomic_uint keys_of_page;           /* of a LIST; 0: all */
    atomic_uint lists_with_records;     /* LISTs that said how many records to look at */
    atomic_uint lists, new_map_at_list; /* all so far; with which `version` rises, 0: none */
    atomic_uint maps_shown, changes_shown;
    struct sherd_bytes first_changes, changes; /* fake_cluster_set_changes() */
    atomic_bool has_changes;                   /* hands those to the nodes' thread */
    char endpoints[FAKE_NODES_MAX][64];
    atomic_int modes[FAKE_NODES_MAX];
    atomic_int requests[FAKE_NODES_MAX];   /* requests for keys, taken by each node */
    atomic_int checks[FAKE_NODES_MAX];     /* ... READs among them that ask for a CHECK */
    atomic_int suspicions[FAKE_NODES_MAX]; /* ... that say SUSPECT */
    atomic_uint noticed_reads;             /* READs without UNNOTICED, taken by all */
    atomic_uint promises;                  /* PROMISEs, likewise */
    atomic_uint deletes;                   /* tombstones, likewise */
    atomic_uint version;                   /* of the map; a higher one moves every partition on */
    atomic_uint since[FAKE_NODES_MAX];     /* of the map's nodes; 2: this life holds nothing yet */
    atomic_uint replaced[FAKE_NODES_MAX];  /* so often, says the map; whoever answers */
    _Atomic int64_t ahead_ms[FAKE_NODES_MAX]; /* of each node's clock; negative: behind */
    atomic_uint collections;                  /* rounds of garbage collection, say the fences */
    atomic_bool keeps_collecting;             /* each request for a key adds one of those */
    _Atomic(const char *) keepers[FAKE_NODES_MAX]; /* that each node names; NULL: none */
    atomic_uint keeper_questions;
    atomic_bool stop;
    pthread_t thread;
    struct fake_node *nodes[FAKE_NODES_MAX];
};

/* k + m nodes under the map of version 1, on ipc. NULL: cannot. */
struct fake_cluster *fake_cluster_new(unsigned k, unsigned m);
void fake_cluster_free(struct fake_cluster *c);

/* The pages for LIST CHANGES, borrowed: from the beginning, and from anywhere else. Call it before
 * one is asked for. */
void fake_cluster_set_changes(struct fake_cluster *c, struct sherd_bytes first,
                              struct sherd_bytes later);

#endif
