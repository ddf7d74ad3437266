/* walk.h - all keys of a partition, one after the other, also while nodes come and go: where a
 * listing (listing.h) breaks off, another one goes on. Waits, and moves the client's other
 * operations on meanwhile. */
#ifndef SHERD_CLIENT_API_WALK_H
#define SHERD_CLIENT_API_WALK_H

#include "client/api/client.h"
#include "client/engine/listing.h"

struct sherd_walk {
    struct sherd_client *client;
    uint8_t what;              /* enum sherd_list_what: KEYS, or LOCKED */
    struct sherd_bytes prefix; /* of keys as nodes know them; borrowed */
    uint16_t first_records;    /* at most, for the very first page; then set to 0: nodes decide */
    /* 0, or negative errno: that is the end. */
    int (*take)(struct sherd_walk *w, const struct sherd_partition *p,
                const struct sherd_listed *key);

    bool is_over;    /* by sherd_walk_end() */
    bool has_looked; /* for a newer map, since it met a loss */
    enum sherd_outcome outcome;
    uint64_t progress_us; /* when a key was last taken or passed, or a partition begun */
    size_t last_size;     /* of the key to go on behind; 0: none */
    uint8_t last[SHERD_KEY_BYTES_MAX];
};

/* Nothing more is to be taken. */
void sherd_walk_end(struct sherd_walk *w, enum sherd_outcome outcome);

/* The partition's keys behind `last`, which is none afterwards. NO_NAMESPACE: its namespace was
 * dropped; NO_QUORUM: nothing moved for twice the client's time-out. 0, or negative errno. */
int sherd_walk_partition(struct sherd_walk *w, uint16_t partition);

#endif
