#include "server/raft/space.h"

#include <string.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "server/etcd/kv.h"

#define DEFAULT_QUOTA_BYTES (INT64_C(2) << 30)

enum {
    USERS_PART = 4, /* of the quota */
    REFRESH_US = 250000,
    /* No etcd writes the other three quarters in this time. */
    VALID_US = 2 * SHERD_ETCD_TIMEOUT_MS * 1000,
};

static bool has_space_alarm(const json_t *status)
{
    const json_t *errors = json_object_get(status, "errors");

    for (size_t i = 0; i < json_array_size(errors); i++) {
        const char *text = json_string_value(json_array_get(errors, i));

        if (text && strstr(text, "NOSPACE")) return true;
    }
    return false;
}

bool sherd_raft_space_is_exhausted(const json_t *status)
{
    int64_t quota = sherd_etcd_number_of(status, "dbSizeQuota");
    int64_t used = sherd_etcd_number_of(status, "dbSizeInUse");

    if (quota <= 0) quota = DEFAULT_QUOTA_BYTES;
    if (used <= 0) used = sherd_etcd_number_of(status, "dbSize");
    return used >= quota / USERS_PART || has_space_alarm(status);
}

static void on_status(void *context, int status, json_t *reply)
{
    struct sherd_raft_space *space = context;

    if (status < 0 && !space->is_failing)
        log_warn("raft: no value is written until etcd reports its size: %s",
                 sherd_etcd_error(space->etcd));
    space->is_asking = false;
    space->is_failing = status < 0;
    if (status < 0) {
        space->failed_us = sherd_clock_now_us();
        return;
    }

    bool is_full = sherd_raft_space_is_exhausted(reply);
    if (is_full && !space->is_full)
        log_warn("raft: etcd has no more space for values, because the rest is the keeper's; "
                 "delete values, and check that etcd compacts its history");
    if (!is_full && space->is_full) log_info("raft: etcd has space for values again");
    space->is_full = is_full;
    space->known_us = space->asked_us;
}

static bool is_within(uint64_t since_us, uint64_t now_us, uint64_t span_us)
{
    return since_us != 0 && now_us < since_us + span_us;
}

enum sherd_raft_space_verdict sherd_raft_space_check(struct sherd_raft_space *space,
                                                     uint64_t now_us)
{
    if (!space->is_asking && !is_within(space->known_us, now_us, REFRESH_US) &&
        !is_within(space->failed_us, now_us, REFRESH_US)) {
        const struct sherd_etcd_request request = {
            .method = "maintenance/status", .body = json_object(), .is_repeatable = true};

        space->asked_us = now_us;
        space->is_asking = sherd_etcd_start(space->etcd, request, on_status, space) == 0;
    }
    if (is_within(space->known_us, now_us, VALID_US))
        return space->is_full ? SHERD_SPACE_FULL : SHERD_SPACE_FREE;
    return space->is_asking ? SHERD_SPACE_PENDING : SHERD_SPACE_UNKNOWN;
}
