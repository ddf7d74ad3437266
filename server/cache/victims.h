/* victims.h - the values whose space this node counts as free although it still holds them.
 *
 * They are the victims that it has chosen, until their deletes arrive, and the large values whose
 * entries have gone, until their chunks follow. Without this count, each turn would choose victims
 * for the same lack of space again. A value that does not go is given up after a while, so that
 * others are chosen in its place. */
#ifndef SHERD_SERVER_CACHE_VICTIMS_H
#define SHERD_SERVER_CACHE_VICTIMS_H

#include <stdint.h>

#include "coord/base/limits.h"

enum { SHERD_VICTIM_BUCKETS = 1024, SHERD_VICTIM_WAYS = 8 };

struct sherd_victim {
    uint64_t hash; /* of its key */
    uint64_t since_ms;
    uint32_t bytes; /* of its shards on this node */
    uint8_t place;  /* of its namespace in the map */
    bool is_used;
    bool is_chunks; /* its entry has gone, and only its chunks are left */
};

struct sherd_victims_sum {
    uint64_t count, bytes;
};

/* Zero it before first use. */
struct sherd_victims {
    struct sherd_victim table[SHERD_VICTIM_BUCKETS][SHERD_VICTIM_WAYS];
    struct sherd_victims_sum of[SHERD_NAMESPACES_MAX]; /* by place in the map */
    uint64_t count;
    uint64_t active_ms; /* when one was last chosen, or an eviction was running */
    uint64_t review_ms; /* when the table is next searched for those to give up */
};

/* Counts a value, instead of any other with its hash. Returns false if the table has no space. */
bool sherd_victims_add(struct sherd_victims *victims, struct sherd_victim victim);

/* Whether a value with this hash is counted, and whether one could be added. */
bool sherd_victims_has(struct sherd_victims *victims, uint64_t hash);
bool sherd_victims_has_space(struct sherd_victims *victims, uint64_t hash);

/* The value with this hash, if it was chosen, has been deleted or replaced. */
void sherd_victims_note_gone(struct sherd_victims *victims, uint64_t hash);

/* A chunk of the large value with this hash has been deleted, and has freed so many bytes. */
void sherd_victims_note_chunk_gone(struct sherd_victims *victims, uint64_t hash, uint64_t bytes);

/* Gives up the values that do not go. `is_evicting`: the background thread is working on some. */
void sherd_victims_review(struct sherd_victims *victims, uint64_t now_ms, bool is_evicting);

#endif
