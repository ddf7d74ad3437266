/* eraser.h - deletes the old values of sets that have failed, once the cluster lets it.
 *
 * It tries until it succeeds or the gateway stops, and spares a value that is newer than the set.
 */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_ERASER_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_ERASER_H

#include "client/gateway/core/protocol.h"

struct memcached_eraser;

/* NULL: no memory. */
struct memcached_eraser *memcached_eraser_new(struct gateway_thread *thread);
void memcached_eraser_free(struct memcached_eraser *e);

/* Takes on the key of a job that has ended with this failure. The key is copied. */
void memcached_eraser_add(struct memcached_eraser *e, const struct gateway_key *key,
                          enum sherd_outcome failure);

/* The `run` of a job that deletes the old value of its key, for which it needs a look. */
bool memcached_eraser_run(struct gateway_job *job);

#endif
