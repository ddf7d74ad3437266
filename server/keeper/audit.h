/* audit.h - carries out the audits that the keeper's machine wants (coord/membership/audit.h).
 *
 * For as long as there are any, the keeper's thread is a client of the nodes: it lists the keys of
 * a few partitions at a time, without shards, and changes nothing. It waits for no node, but its
 * engine may take some tenths of a second to close. */
#ifndef SHERD_SERVER_KEEPER_AUDIT_H
#define SHERD_SERVER_KEEPER_AUDIT_H

#include "client/engine/listing.h"
#include "coord/membership/membership.h"

enum { SHERD_AUDITOR_WALKS = 8 };

/* One partition that is being listed. */
struct sherd_audit_walk {
    struct sherd_listing *listing; /* NULL: none is */
    uint16_t partition;
    uint64_t id; /* of the audit */
    struct sherd_partition foreseen;
};

/* How far an audit has got. A large partition may never be listed without one late answer. */
struct sherd_audit_bookmark {
    uint64_t id;    /* of the audit; 0: there is none */
    uint64_t at_ms; /* when it last moved */
    size_t key_size;
    uint8_t key[SHERD_KEY_BYTES_MAX]; /* it survives, and so do all before it */
};

/* All zero to begin with, but for the context and the keys. */
struct sherd_auditor {
    void *zmq_context; /* the server's: libzmq aborts if a new one's threads lack descriptors */
    const struct sherd_keys *keys; /* NULL in a cluster without keys */
    struct sherd_engine *engine;   /* NULL: no audit is wanted */
    uint64_t opened_ms;
    int logged_error; /* negative errno, since audits are wanted: it is not said each turn */
    uint16_t next;    /* partition to look at first */
    struct sherd_audit_walk walks[SHERD_AUDITOR_WALKS];
    struct sherd_listed listed;
    struct sherd_audit_bookmark bookmarks[SHERD_PARTITIONS];
};

/* Moves on by a bounded number of keys, and tells `m` the verdicts. `map` is m->map as published.
 * An engine, a ZeroMQ socket or a listing that cannot be opened is logged, and tried again; an
 * audit whose connections fail, for whatever reason, is put off in silence, and goes on where it
 * was. Returns whether the next turn should come soon. */
bool sherd_auditor_turn(struct sherd_auditor *a, struct sherd_membership *m, struct sherd_bytes map,
                        uint64_t now_ms);

/* Closes all listings, and the engine; the next turn opens what it needs. */
void sherd_auditor_reset(struct sherd_auditor *a);

#endif
