/* hot_keys.h - the keys of one namespace that clients have lately used most, from their samples.
 *
 * The table is bounded, and a new key replaces the coldest. Uses fade with a time constant of five
 * seconds. A key's first sample counts as one use, however many it stands for, so a key that was
 * drawn once by chance does not look hot. */
#ifndef SHERD_SERVER_SERVICE_USAGE_HOT_KEYS_H
#define SHERD_SERVER_SERVICE_USAGE_HOT_KEYS_H

#include "coord/wire/usage.h"

enum { SHERD_HOT_KEYS_TRACKED = 128, SHERD_HOT_KEYS_SHOWN = 10 };

/* Zero it before first use. */
struct sherd_hot_keys {
    uint64_t faded_ms; /* the time as of which the entries count */
    struct sherd_hot_entry {
        double uses;
        double doubted; /* the part of `uses` that rests on the first sample alone */
        struct sherd_sampled_key key;
    } entries[SHERD_HOT_KEYS_TRACKED];
};

struct sherd_hot_key {
    struct sherd_bytes key; /* valid until the table is changed */
    double per_second;
};

/* Takes the samples of one report. */
void sherd_hot_keys_add(struct sherd_hot_keys *h, const struct sherd_usage *usage, uint64_t now_ms);

/* Fills `out` with the hottest keys, the hottest first, and returns how many there are. */
size_t sherd_hot_keys_top(const struct sherd_hot_keys *h, uint64_t now_ms,
                          struct sherd_hot_key out[SHERD_HOT_KEYS_SHOWN]);

#endif
