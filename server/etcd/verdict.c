/* verdict.c - see verdict.h. */
#include "server/etcd/verdict.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum { HTTP_OK = 200, HTTP_SERVER_ERROR = 500, QUOTED_BYTES_MAX = 160 };

/* gRPC's codes are too coarse, so etcd's own clients also tell its errors by their text. */
static const struct refusal {
    const char *text;
    int status;
    bool needs_login, has_no_users;
} refusals[] = {
    {"etcdserver: no leader",         -ENOTCONN, false, false},
    {"etcdserver: too many requests", -ENOTCONN, false, false},
    {"not supported for learner",     -ENOTCONN, false, false},
    {"invalid auth token",            -EACCES,   true,  false},
    {"user name is empty",            -EACCES,   true,  false},
    {"revision of auth store is old", -EACCES,   true,  false},
    {"revision in header is old",     -EACCES,   true,  false},
    {"authentication is not enabled", -EACCES,   true,  true },
    {"authentication failed",         -EACCES,   false, false},
    {"permission denied",             -EACCES,   false, false},
    {"CommonName of client",          -EACCES,   false, false},
    {"database space exceeded",       -ENOSPC,   false, false},
    {"request is too large",          -EMSGSIZE, false, false},
    {"message larger than max",       -EMSGSIZE, false, false},
    {"too many operations",           -EMSGSIZE, false, false},
    {"requested lease not found",     -ENOENT,   false, false},
    {"lease already exists",          -EEXIST,   false, false},
    {"required revision",             -ERANGE,   false, false},
};

/* A streaming method, such as the keep-alive, wraps its error in an object. */
static const char *message_of(const json_t *body)
{
    const json_t *error = json_object_get(body, "error");

    return json_string_value(json_object_get(json_is_object(error) ? error : body, "message"));
}

static void describe(const struct sherd_etcd_response *response, const char *message, char *reason)
{
    int size = response->body.size < QUOTED_BYTES_MAX ? (int)response->body.size : QUOTED_BYTES_MAX;

    if (message)
        snprintf(reason, SHERD_ETCD_REASON_SIZE, "%s", message);
    else
        snprintf(reason, SHERD_ETCD_REASON_SIZE, "HTTP status %ld: %.*s", response->status, size,
                 (const char *)response->body.data);
    for (; *reason != '\0'; reason++)
        if (*reason < ' ' || *reason > '~') *reason = ' ';
}

static void classify(long http_status, struct sherd_etcd_verdict *verdict)
{
    /* 408 and 499 are what the gateway makes of a request that was cancelled midway. */
    bool is_refused = http_status > HTTP_OK && http_status < HTTP_SERVER_ERROR &&
                      http_status != 408 && http_status != 499;

    verdict->status = is_refused ? -EPROTO : -ETIMEDOUT;
    for (size_t i = 0; i < sizeof(refusals) / sizeof(*refusals); i++) {
        if (!strstr(verdict->reason, refusals[i].text)) continue;
        verdict->status = refusals[i].status;
        verdict->needs_login = refusals[i].needs_login;
        verdict->has_no_users = refusals[i].has_no_users;
        return;
    }
}

struct sherd_etcd_verdict sherd_etcd_verdict_of(const struct sherd_etcd_response *response)
{
    struct sherd_etcd_verdict verdict = {0};

    if (response->failure) {
        verdict.status = response->was_sent ? -ETIMEDOUT : -ENOTCONN;
        snprintf(verdict.reason, sizeof(verdict.reason), "%s", response->failure);
        return verdict;
    }

    json_t *body =
        json_loadb(response->body.data, response->body.size, JSON_DISABLE_EOF_CHECK, NULL);
    json_t *result = json_object_get(body, "result"), *reply = result ? result : body;

    /* Every reply has a header. Without this check, any JSON would pass for "no such key". */
    if (response->status == HTTP_OK && json_is_object(json_object_get(reply, "header"))) {
        verdict.reply = json_incref(reply);
    } else {
        describe(response, message_of(body), verdict.reason);
        classify(response->status, &verdict);
    }
    json_decref(body);
    return verdict;
}

/* A member without a leader still has metrics, but is as useless as one that refuses requests. */
struct sherd_etcd_verdict sherd_etcd_verdict_of_metrics(const struct sherd_etcd_response *response)
{
    if (response->failure) return sherd_etcd_verdict_of(response);

    json_t *reply = json_stringn_nocheck(response->body.data, response->body.size);
    const char *text = reply && response->status == HTTP_OK ? json_string_value(reply) : "";
    bool has_size = strstr(text, "\netcd_mvcc_db_total_size_in_use_in_bytes ") != nullptr;

    if (has_size && strstr(text, "\netcd_server_has_leader 1"))
        return (struct sherd_etcd_verdict){.reply = reply};
    json_decref(reply);
    if (has_size)
        return (struct sherd_etcd_verdict){.status = -ENOTCONN, .reason = "etcdserver: no leader"};
    return (struct sherd_etcd_verdict){
        .status = -EPROTO, .reason = "it shows its status only to root, and serves no /metrics"};
}
