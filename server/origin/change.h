/* change.h - what a write makes of a key, and how that is kept in one of the key's records. */
#ifndef SHERD_SERVER_ORIGIN_CHANGE_H
#define SHERD_SERVER_ORIGIN_CHANGE_H

#include "client/value/compute.h"
#include "server/origin/worker.h"

struct sherd_origin_change {
    bool is_deletion;
    struct sherd_bytes value;
    struct sherd_chunks_name chunks; /* in its place, with their uploader */
};

struct sherd_stored_change {
    struct sherd_origin_change change; /* borrows from `stored` */
    struct sherd_value stored;
};

/* Of a value in chunks, only their name is kept. `expires_ms` is UINT64_MAX for never. */
enum sherd_outcome sherd_origin_change_store(struct sherd_worker *w, const char *prefix,
                                             const struct sherd_origin_change *change,
                                             uint64_t expires_ms);

/* The caller frees out->stored. After LOST that has the version of the marker, or zero if the whole
 * partition is lost. */
enum sherd_outcome sherd_origin_change_load(struct sherd_worker *w, const char *prefix,
                                            struct sherd_stored_change *out);

#endif
