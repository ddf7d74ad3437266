/* worker.h - what one thread of the agent works with: a client of the cluster, and a back end.
 *
 * A worker is aimed at one key at a time. All its calls block. */
#ifndef SHERD_SERVER_ORIGIN_WORKER_H
#define SHERD_SERVER_ORIGIN_WORKER_H

#include "client/api/client.h"
#include "server/origin/backend/backend.h"
#include "server/origin/counters.h"
#include "server/origin/job.h"

/* The time for a step that comes after the origin was asked, whatever the caller has left. */
enum { SHERD_WORKER_STEP_MS = 1500 };

enum { SHERD_WORKER_WARNINGS = 16 }; /* namespaces whose failures are logged independently */

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_worker {
    const struct sherd_conf *conf;
    const struct sherd_keys *keys;
    struct sherd_origin_counters *counters;
    const atomic_bool *is_stopping;
    _Atomic uint64_t *next_warning_us; /* SHERD_WORKER_WARNINGS of them, shared by all workers */
    _Atomic uint64_t *mount_notes;     /* of mounts.c, for each place of a namespace; likewise */

    struct sherd_client *client; /* NULL until it gets a map */
    struct sherd_backend *backend;
    char backend_url[SHERD_ORIGIN_BYTES_MAX];

    /* The present work. */
    struct sherd_origin_key key;
    struct sherd_namespace ns;
    uint64_t deadline_us;
    char reason[SHERD_BACKEND_REASON_SIZE]; /* why the origin has failed, or empty */
    bool is_refused;                        /* that failure is about this key or value */
};

/* Opens the client if need be. 0, or a negative errno. */
int sherd_worker_take_map(struct sherd_worker *w, struct sherd_bytes map);

/* Closes the client and the back end. The worker may then be given a map again. */
void sherd_worker_close(struct sherd_worker *w);

/* The newest one that the worker has, or nullptr. The next operation may replace it. */
const struct sherd_map *sherd_worker_map(const struct sherd_worker *w);

/* Returns OK, NO_NAMESPACE, or NO_QUORUM if the worker has no client or does not know the time. */
enum sherd_outcome sherd_worker_aim(struct sherd_worker *w, const struct sherd_origin_key *key,
                                    uint64_t deadline_us);

/* Whether the namespace writes behind to the same origin in the maps of all nodes that have
 * answered the worker. False also if it cannot get their map in time. */
bool sherd_worker_still_writes_behind(struct sherd_worker *w);

/* Whether the deadline has passed, or the server stops. */
bool sherd_worker_is_late(const struct sherd_worker *w);

/* The cluster's time at which the deadline passes. */
uint64_t sherd_worker_deadline_ms(const struct sherd_worker *w);

/* The `ns` of an operation on the key. */
static inline uint32_t sherd_worker_ns(const struct sherd_worker *w) { return w->key.ns + 1u; }

/* Each runs the operation, on the key itself or on its record with this prefix, and returns the
 * outcome. Without a timeout of its own it has until the deadline. The caller frees its result. */
enum sherd_outcome sherd_worker_run(struct sherd_worker *w, struct sherd_op *op);
enum sherd_outcome sherd_worker_run_on(struct sherd_worker *w, const char *prefix,
                                       struct sherd_op *op);

/* The same for an operation that names its namespace and key. */
enum sherd_outcome sherd_worker_run_as_is(struct sherd_worker *w, struct sherd_op *op);

/* Whether the key has a record with this prefix: OK, NOT_FOUND, or why that is not known. One that
 * is lost counts. */
enum sherd_outcome sherd_worker_look_for(struct sherd_worker *w, const char *prefix);

/* Makes sure that the next read of the key misses, and that no fetch under way is stored. */
bool sherd_worker_drop_cached(struct sherd_worker *w);

/* The namespace's back end, or NULL with a reason. */
struct sherd_backend *sherd_worker_backend(struct sherd_worker *w);

/* Counts, logs and explains a call of the back end that has failed. Returns its outcome. */
enum sherd_outcome sherd_worker_fail(struct sherd_worker *w, const struct sherd_backend_result *r);

/* The version of a value that is not cached. It is the same for the same bytes, so a
 * caller can still name it in a condition. */
struct sherd_version sherd_worker_uncached_version(struct sherd_bytes value);

#endif
