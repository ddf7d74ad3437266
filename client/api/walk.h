/* walk.h - all keys of a partition, one after the other, also while nodes come and go: where a
 * listing (listing.h) breaks off, another one goes on. It never waits; its owner polls. */
#ifndef SHERD_CLIENT_API_WALK_H
#define SHERD_CLIENT_API_WALK_H

#include "client/api/client.h"
#include "client/engine/listing.h"

/* The owner sets the first group of members and zeroes the rest. The client must have a map. */
struct sherd_walk {
    struct sherd_client *client;
    uint16_t partition;
    uint8_t what;              /* enum sherd_list_what: KEYS, or LOCKED */
    struct sherd_bytes prefix; /* of keys as nodes know them; borrowed */
    uint64_t from_hash;        /* keys with a lower hash are left out */
    uint16_t first_records;    /* at most, for the first page; 0: nodes decide */
    bool has_looked;           /* for a newer map, after a loss; pass it on to the next walk */
    size_t last_size;          /* of the key to go on behind; 0: none */
    uint8_t last[SHERD_KEY_BYTES_MAX];

    enum sherd_outcome outcome; /* after END */
    struct sherd_listing *listing;
    bool has_failed;       /* some listing has */
    uint64_t waiting_us;   /* since when nothing has moved; 0: something just did */
    uint64_t pause_end_us; /* no listing is opened before this time ... */
    uint64_t pause_map;    /* ... while the map has this version */
};

enum sherd_walk_state {
    SHERD_WALK_WAIT, /* call again after the next turn, and within SHERD_POLL_MS */
    SHERD_WALK_KEY,
    SHERD_WALK_END,
};

void sherd_walk_fini(struct sherd_walk *w);

/* Asks for the first page, ahead of sherd_walk_next(). Calling it again does nothing. */
void sherd_walk_prefetch(struct sherd_walk *w);

/* KEY: *out is valid until the next call. If no node shows an entry in it, it only tells how far
 * the walk has come. END has one of these outcomes: OK; LOST; NO_MEMORY; NO_NAMESPACE if that was
 * dropped; NO_QUORUM if nothing moved for twice the client's timeout. */
enum sherd_walk_state sherd_walk_next(struct sherd_walk *w, struct sherd_listed *out);

/* The owner was away, and that time is not to be held against the nodes. */
static inline void sherd_walk_resume(struct sherd_walk *w) { w->waiting_us = 0; }

#endif
