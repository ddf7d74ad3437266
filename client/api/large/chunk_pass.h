/* chunk_pass.h - looks at, or deletes, all chunks of one upload, a few at a time. */
#ifndef SHERD_CLIENT_API_LARGE_CHUNK_PASS_H
#define SHERD_CLIENT_API_LARGE_CHUNK_PASS_H

#include "client/api/large/chunks.h"

/* The owner sets the first group of members, and zeroes the rest. */
struct sherd_chunk_pass {
    struct sherd_engine *engine;
    struct sherd_op request; /* a LOOK or DELETE without its key; `done` may only wake the owner */
    struct sherd_chunk name;
    uint32_t count;

    enum sherd_outcome outcome; /* the first failure; LOST if a chunk is missing */
    uint32_t next;
    struct sherd_chunk_lane *lanes; /* not null while it is under way */
};

/* Begins the pass or takes it further. Returns true when it has ended. */
bool sherd_chunk_pass_step(struct sherd_chunk_pass *p);

/* Lets go of what is under way, if anything is. */
void sherd_chunk_pass_stop(struct sherd_chunk_pass *p);

#endif
