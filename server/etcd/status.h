/* status.h - what a member of etcd says of itself.
 *
 * Some releases keep "maintenance/status" for root. The same figures are then taken from the
 * member's metrics, which need no user. */
#ifndef SHERD_SERVER_ETCD_STATUS_H
#define SHERD_SERVER_ETCD_STATUS_H

#include "server/etcd/etcd.h"

struct sherd_etcd_status {
    uint64_t member_id;
    bool is_leader;
    bool has_space_alarm; /* the metrics do not show it */
    bool is_from_metrics; /* which cost the member more */
    int64_t used_bytes;
    int64_t quota_bytes; /* 0: it does not say */
};

/* The caller sets all of it, and keeps it until `done` has been called. */
struct sherd_etcd_status_call {
    struct sherd_etcd *etcd;
    size_t member; /* as for sherd_etcd_start_at() */
    uint32_t timeout_ms;
    /* `status` is nullptr after a failure, which sherd_etcd_error() describes. */
    void (*done)(void *context, const struct sherd_etcd_status *status);
    void *context;
};

/* Returns 0, and a later sherd_etcd_run() calls `done` once; or -ENOMEM, without a call. */
[[nodiscard]] int sherd_etcd_status_start(struct sherd_etcd_status_call *call);

/* Reads a reply to "maintenance/status". */
struct sherd_etcd_status sherd_etcd_status_of(const json_t *reply);

/* The id of a member, which is unsigned unlike etcd's other numbers; 0 if there is none. */
uint64_t sherd_etcd_id_of(const json_t *object, const char *name);

#endif
