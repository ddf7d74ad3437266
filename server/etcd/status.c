#include "server/etcd/status.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "server/etcd/kv.h"

uint64_t sherd_etcd_id_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text ? strtoull(text, nullptr, 10) : 0;
}

struct sherd_etcd_status sherd_etcd_status_of(const json_t *reply)
{
    const json_t *errors = json_object_get(reply, "errors");
    struct sherd_etcd_status status = {
        .member_id = sherd_etcd_id_of(json_object_get(reply, "header"), "member_id"),
        .used_bytes = sherd_etcd_number_of(reply, "dbSizeInUse"),
        .quota_bytes = sherd_etcd_number_of(reply, "dbSizeQuota"),
    };

    status.is_leader = status.member_id == sherd_etcd_id_of(reply, "leader");
    if (status.used_bytes <= 0) status.used_bytes = sherd_etcd_number_of(reply, "dbSize");
    for (size_t i = 0; i < json_array_size(errors); i++) {
        const char *text = json_string_value(json_array_get(errors, i));

        if (text && strstr(text, "NOSPACE")) status.has_space_alarm = true;
    }
    return status;
}

/* Returns what follows the start of a line, which is given with the newline before it. */
static const char *after(const char *metrics, const char *start)
{
    const char *line = strstr(metrics, start);

    return line ? line + strlen(start) : "";
}

/* Large numbers have an exponent. */
static int64_t gauge_of(const char *metrics, const char *start)
{
    double value = strtod(after(metrics, start), nullptr);

    return value > 0 && value < 1e18 ? (int64_t)value : 0;
}

static void on_metrics(void *context, int rc, json_t *reply)
{
    const struct sherd_etcd_status_call *call = context;
    const char *text = rc == 0 ? json_string_value(reply) : "";
    const struct sherd_etcd_status status = {
        .member_id = strtoull(after(text, "\netcd_server_id{server_id=\""), nullptr, 16),
        .is_leader = gauge_of(text, "\netcd_server_is_leader ") == 1,
        .is_from_metrics = true,
        .used_bytes = gauge_of(text, "\netcd_mvcc_db_total_size_in_use_in_bytes "),
        .quota_bytes = gauge_of(text, "\netcd_server_quota_backend_bytes "),
    };

    call->done(call->context, status.used_bytes > 0 ? &status : nullptr);
}

static int ask(struct sherd_etcd_status_call *call, const char *method, sherd_etcd_done *done)
{
    const struct sherd_etcd_request request = {method, json_object(), true, call->timeout_ms};

    return sherd_etcd_start_at(call->etcd, call->member, request, done, call);
}

static void on_status(void *context, int rc, json_t *reply)
{
    struct sherd_etcd_status_call *call = context;
    const struct sherd_etcd_status status = sherd_etcd_status_of(reply);

    if (rc == -EACCES && ask(call, SHERD_ETCD_METRICS, on_metrics) == 0) return;
    call->done(call->context, rc == 0 ? &status : nullptr);
}

int sherd_etcd_status_start(struct sherd_etcd_status_call *call)
{
    return ask(call, "maintenance/status", on_status);
}
