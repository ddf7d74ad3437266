/* writers.h - lets one write at a time work on a key, so that an engine never competes with itself.
 *
 * The write in progress is the key's leader. Later ones follow it, in order. A follower that allows
 * it (`coalesce`) is overtaken by the next one, and then gets that one's outcome. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_WRITERS_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_WRITERS_H

#include "client/engine/operations/run.h"

enum { SHERD_WRITERS_BUCKETS = 1024 };

/* Zero it before first use. */
struct sherd_writers {
    struct sherd_run *leaders[SHERD_WRITERS_BUCKETS];
};

/* Adds a write. Returns true if it leads its key and may start, and false if it follows. */
bool sherd_writers_add(struct sherd_writers *writers, struct sherd_run *run);

void sherd_writers_remove_follower(struct sherd_writers *writers, struct sherd_run *run);

/* Removes a leader. Returns the follower that leads now and is to be started, or NULL. */
struct sherd_run *sherd_writers_remove_leader(struct sherd_writers *writers,
                                              struct sherd_run *leader);

#endif
