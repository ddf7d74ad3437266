/* fetch.h - brings a key's value from its journal or its origin into the cache.
 *
 * A fetch first notes the key's version, for which it writes a tombstone as a marker if there is no
 * value. It stores only if that version is still there, so any write or delete meanwhile wins. */
#ifndef SHERD_SERVER_ORIGIN_FETCH_H
#define SHERD_SERVER_ORIGIN_FETCH_H

#include "server/origin/worker.h"

enum { SHERD_FETCH_ATTRIBUTES_SIZE = SHERD_BACKEND_TYPE_SIZE + 32 };

/* The caller sets the first group of members and zeroes the rest. */
struct sherd_fetch {
    bool is_refresh; /* a cached value is replaced */
    bool must_cache; /* an uncacheable value is cached too, for a moment */
    /* Called, unless it is NULL, when the misses that have come so far may share the outcome. */
    void (*gather)(void *context);
    void *context;

    /* The cache is full or the value uncacheable, so the outcome holds only for requests that came
     * before the fetch began. After OK, `value` is then the caller's to free. */
    bool is_uncached;
    struct sherd_value value;
    uint8_t attributes[SHERD_FETCH_ATTRIBUTES_SIZE];
    size_t attributes_size;
};

/* OK: the key has had a cached value. NOT_FOUND: it has none anywhere. Never UNCERTAIN. */
enum sherd_outcome sherd_fetch_run(struct sherd_worker *w, struct sherd_fetch *fetch);

#endif
