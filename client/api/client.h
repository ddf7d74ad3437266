/* client.h - a client handle, as the other functions of sherd.h use it.
 *
 * A client owns one engine and the default timeout. This module adds what every blocking call
 * needs: waiting for an operation, or for a cluster map. It calls no other module of this folder.
 */
#ifndef SHERD_CLIENT_API_CLIENT_H
#define SHERD_CLIENT_API_CLIENT_H

#include <bsd/sys/queue.h>

#include "client/engine/engine.h"
#include "client/value/key_space.h"

enum { SHERD_POLL_MS = 20 }; /* between two checks of something that does not wake a poll */

/* Opens a client and its engine; sherd_close() frees both. 0, or negative errno. */
int sherd_client_open(const struct sherd_engine_config *config, struct sherd_client **out);

struct sherd_engine *sherd_client_engine(const struct sherd_client *c);

/* The time that a blocking call may take. The engine keeps its own default for operations. */
uint32_t sherd_client_timeout_ms(const struct sherd_client *c);
void sherd_client_set_timeout_ms(struct sherd_client *c, uint32_t timeout_ms);

/* A number that tells this client's large uploads apart. It wraps around. */
uint16_t sherd_client_next_upload(struct sherd_client *c);

struct sherd_piece_job;

/* How this client moves the pieces of blobs. */
struct sherd_carrier {
    bool (*carry)(void *context, struct sherd_piece_job *job); /* NULL: in its own thread */
    void *context;
    uint64_t local_again_us; /* until then it does not try to read the files of nodes */
    uint64_t local_pause_us;
};

struct sherd_carrier *sherd_client_carrier(struct sherd_client *c);

/* While a client has watches, sherd_next_timeout_ms() asks for a poll every SHERD_POLL_MS. */
void sherd_client_add_watch(struct sherd_client *c);
void sherd_client_remove_watch(struct sherd_client *c);

/* Something that must not outlive its client. Unless the cleanup was removed before, sherd_close()
 * calls `run` after it has closed the engine, and `run` must remove the cleanup. */
struct sherd_client_cleanup {
    LIST_ENTRY(sherd_client_cleanup) link;
    void (*run)(void *context);
    void *context;
};

void sherd_client_add_cleanup(struct sherd_client *c, struct sherd_client_cleanup *cleanup);
void sherd_client_remove_cleanup(struct sherd_client_cleanup *cleanup);

/* True if callers may use this key. */
bool sherd_client_is_key(struct sherd_bytes key);

/* The same in the key space that `ns` names. */
bool sherd_client_is_key_in(uint32_t ns, struct sherd_bytes key);

/* True if this key, as it is within its namespace, is a caller's in either key space. */
bool sherd_client_is_any_key(struct sherd_bytes within);

/* Polls until the operation has ended. If polling fails, the operation is abandoned. 0, or the
 * negative errno of the poll. */
int sherd_client_wait(struct sherd_client *c, struct sherd_op *op);

/* As sherd_run(), for an operation that is part of something larger. It is not counted, and may
 * have one of the library's own kinds and keys. */
int sherd_client_run_inner(struct sherd_client *c, struct sherd_op *op);

/* The number of the client's own namespace, for `ns` of an operation. A namespace that is dropped
 * and created again has another number. 0 if there is no map yet, or the map lacks the namespace.
 */
uint32_t sherd_client_namespace(const struct sherd_client *c);

/* Sets *out to the newest map, or to NULL if none came in time or the client is refused;
 * sherd_engine_map_outcome() then says which. The map has the client's namespace
 * if that exists, because a client that was idle asks for a newer one (readiness.h). It
 * also waits for the cluster's time. 0, or the negative errno of the poll. */
int sherd_client_wait_for_map(struct sherd_client *c, uint32_t timeout_ms,
                              const struct sherd_map **out);

#endif
