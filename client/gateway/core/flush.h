/* flush.h - deletes all keys of a database (databases.h), for FLUSHDB and flush_all.
 *
 * Each delete is linearizable, but the whole is not atomic. A key that exists from before the flush
 * and is not written meanwhile is gone once the flush has ended with SHERD_OK. Once the client has
 * left, the flush spares what others write. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_FLUSH_H
#define SHERD_CLIENT_GATEWAY_CORE_FLUSH_H

#include <sherd/async.h>

#include "client/gateway/core/connection.h"

enum { GATEWAY_ALL_DATABASES = -1 };

/* Returns false if there is no memory. Otherwise `done` is called later, once. After a failure some
 * keys may be left. */
bool gateway_flush(struct gateway_connection *c, int database, sherd_done_fn *done, void *context);

#endif
