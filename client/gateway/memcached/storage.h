/* storage.h - what memcached's commands do to one key, whichever protocol they came by.
 *
 * A client's flags are the attribute SHERD_ATTRIBUTE_MEMCACHED_FLAGS. The meta protocol's state is
 * two attributes without a value, which are stored data too: "memcached-stale", and
 * "memcached-won" once a client was told to fetch the value anew. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_STORAGE_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_STORAGE_H

#include "client/gateway/core/job.h"
#include "client/gateway/memcached/request.h"

enum { MEMCACHED_ATTRIBUTES_SIZE = 96 };

struct memcached_operation {
    struct gateway_job job;
    struct gateway_key key;
    struct memcached_request request;
    struct memcached_result result;
    enum sherd_outcome failure; /* for which the request was refused, if the cluster did that */
    char attributes[MEMCACHED_ATTRIBUTES_SIZE]; /* of a new value */
};

/* Describes the job for a request that acts on a key. The caller adds `done`, and submits it. */
void memcached_storage_prepare(struct memcached_operation *o);

/* Completes the result. To be called from the job's `done`. */
void memcached_storage_finish(struct memcached_operation *o, enum sherd_outcome outcome);

#endif
