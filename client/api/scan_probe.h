/* scan_probe.h - finds out whether a listed key has a value, and whether that value is lost.
 *
 * Mostly the listing says so itself. Otherwise the probe stats the key, or the chunks of a large
 * value. It never waits; its owner polls. */
#ifndef SHERD_CLIENT_API_SCAN_PROBE_H
#define SHERD_CLIENT_API_SCAN_PROBE_H

#include "client/api/client.h"
#include "client/engine/listing.h"

enum { SHERD_PROBE_OPS = 16 }; /* chunks that are asked for at a time */

enum sherd_probe_state {
    SHERD_PROBE_IDLE, /* it has no key */
    SHERD_PROBE_FOUND,
    SHERD_PROBE_FAILED,
    /* The states from here on mean that it waits. */
    SHERD_PROBE_STATS_KEY,
    SHERD_PROBE_STATS_CHUNKS,
    SHERD_PROBE_STATS_KEY_AGAIN,
};

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_probe {
    struct sherd_client *client;
    uint32_t ns; /* as in struct sherd_op */
    bool is_cache;

    enum sherd_probe_state state;
    struct sherd_scanned found;   /* after FOUND */
    struct sherd_version version; /* ... of the value, or of the marker of its loss */
    enum sherd_outcome outcome;   /* after FAILED */

    uint64_t stamp, uploader; /* of the upload, if the value is in chunks; else 0 */
    uint32_t next_chunk;
    size_t op_count;
    struct sherd_op ops[SHERD_PROBE_OPS];
    uint8_t key[SHERD_KEY_BYTES_MAX];
    uint8_t chunk_keys[SHERD_PROBE_OPS][SHERD_KEY_BYTES_MAX];
};

/* Lets go of the operations that are under way. */
void sherd_probe_fini(struct sherd_probe *p);

/* Takes the next key. Nothing is sent before sherd_probe_step(), and `listed` is not kept. */
void sherd_probe_begin(struct sherd_probe *p, const struct sherd_partition *partition,
                       const struct sherd_listed *listed);

/* Goes on as far as it can. Returns false while it waits; else `state` has the result, which is
 * IDLE if the key has no value. */
bool sherd_probe_step(struct sherd_probe *p);

#endif
