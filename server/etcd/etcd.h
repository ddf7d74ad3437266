/* etcd.h - the client of etcd, which it reaches through the JSON gateway of API v3.
 *
 * It knows several members and keeps to one until that fails. It logs in if a user is configured,
 * and again when etcd has forgotten its token. It uses no proxy and follows no redirect. kv.h
 * builds the bodies of requests and reads those of replies.
 *
 * A client belongs to one thread; only sherd_etcd_wake() may be called from another. */
#ifndef SHERD_SERVER_ETCD_ETCD_H
#define SHERD_SERVER_ETCD_ETCD_H

#include <jansson.h>
#include <stdint.h>

#include "client/base/conf.h"

enum {
    SHERD_ETCD_TIMEOUT_MS = 1000,
    /* The keys and values of one request. By default, etcd takes 1.5 MiB in all. */
    SHERD_ETCD_REQUEST_BYTES_MAX = (1 << 20) + (256 << 10),
    SHERD_ETCD_TXN_STEPS_MAX = 128,
    SHERD_ETCD_MEMBERS_MAX = 16,
    SHERD_ETCD_URL_SIZE = SHERD_ENDPOINT_BYTES_MAX + 8,
    SHERD_ETCD_PREFIX_SIZE = SHERD_CONF_CLUSTER_BYTES_MAX + 8,
};

constexpr size_t SHERD_ETCD_ANY_MEMBER = SIZE_MAX;

/* A method whose body is not sent, and whose reply is one string: the member's metrics. */
#define SHERD_ETCD_METRICS "/metrics"

struct sherd_etcd_request {
    const char *method; /* a literal: "kv/range", "kv/txn", "lease/grant", ... */
    json_t *body;       /* the client takes this reference; NULL fails with -ENOMEM */
    /* Executing it twice does no harm, so it goes to another member if one is slow or fails. Any
     * other request moves on only if it has certainly had no effect. */
    bool is_repeatable;
    uint32_t timeout_ms; /* for all attempts together; 0: SHERD_ETCD_TIMEOUT_MS */
};

/* `status` is 0, or one of these. After -ETIMEDOUT and -ENOSPC the request may have had an effect,
 * and after the others only if it is repeatable.
 *   -ETIMEDOUT  it was sent, and no answer says what became of it; it may even take effect later
 *   -ENOTCONN   no member could be reached, or none has a leader
 *   -EACCES     etcd refuses the user, or the user may not touch these keys
 *   -ENOSPC     etcd's database has reached its quota; etcd may apply the write that reaches it
 *   -EMSGSIZE   the request is too large
 *   -ENOENT     the lease that it names does not exist
 *   -EEXIST     the lease that it is to grant exists
 *   -ERANGE     the revision that it names has been compacted, or lies in the future
 *   -EPROTO     any other refusal
 *   -ENOMEM
 * `reply` is NULL unless `status` is 0, and is borrowed until the function returns. The function
 * may start requests, but must not run or close the client. */
typedef void sherd_etcd_done(void *context, int status, json_t *reply);

struct sherd_etcd;

/* Does not need etcd to be reachable, and copies what it needs of `conf`. A failure is logged.
 * -EINVAL: the settings are wrong, or would send secrets in clear text beyond this machine. */
int sherd_etcd_open(const struct sherd_conf *conf, struct sherd_etcd **out);

/* Requests under way end with -ETIMEDOUT or -ENOTCONN. NULL is allowed. */
void sherd_etcd_close(struct sherd_etcd *etcd);

/* "/sherd/CLUSTER/", with which all keys of this cluster begin. */
const char *sherd_etcd_prefix(const struct sherd_etcd *etcd);

/* Why the request that failed last did so, in one line for people. It contains no secret. */
const char *sherd_etcd_error(const struct sherd_etcd *etcd);

/* Returns 0, and a later sherd_etcd_run() calls `done` exactly once; or -ENOMEM, without a call. */
int sherd_etcd_start(struct sherd_etcd *etcd, struct sherd_etcd_request request,
                     sherd_etcd_done *done, void *context);

/* The same, but it asks only the member at this place among the configured URLs, unless that is
 * SHERD_ETCD_ANY_MEMBER. */
int sherd_etcd_start_at(struct sherd_etcd *etcd, size_t member, struct sherd_etcd_request request,
                        sherd_etcd_done *done, void *context);

size_t sherd_etcd_member_count(const struct sherd_etcd *etcd);
void sherd_etcd_member_url(const struct sherd_etcd *etcd, size_t member,
                           char out[static SHERD_ETCD_URL_SIZE]);

/* Waits up to `wait_ms` for the network or sherd_etcd_wake(), advances all requests, and calls the
 * functions of those that have ended. It may return early. */
void sherd_etcd_run(struct sherd_etcd *etcd, uint32_t wait_ms);

/* Makes the present or the next sherd_etcd_run() return at once. Any thread may call it. */
void sherd_etcd_wake(struct sherd_etcd *etcd);

/* Runs the client until this request has ended, and returns its status. On success *reply is the
 * caller's, for json_decref(); otherwise it is NULL. `reply` itself may be NULL. */
int sherd_etcd_call(struct sherd_etcd *etcd, struct sherd_etcd_request request, json_t **reply);

#endif
