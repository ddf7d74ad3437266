#include "server/service/requests.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "coord/base/bytes.h"
#include "coord/base/cluster_time.h"
#include "coord/membership/map_codec.h"
#include "server/service/collection.h"
#include "server/service/ordered/ordered.h"

static void count_stale(struct sherd_requests *q, enum sherd_reason reason)
{
    switch (reason) {
    case SHERD_REASON_EPOCH: q->counters->stale_epoch++; break;
    case SHERD_REASON_SEALING: q->counters->stale_sealing++; break;
    case SHERD_REASON_LOST:
    case SHERD_REASON_HOME_LOST: q->counters->lost_partition++; break;
    default: q->counters->stranger++; break;
    }
}

/* A map that met no memory, or no space, is not a bad one: it is to be offered again. */
static void answer_seal(struct sherd_requests *q, const struct sherd_request *r, int rc,
                        struct sherd_router_reply *reply)
{
    if (rc == 0 || rc == -ESTALE) {
        sherd_replies_add_small(q->replies, r, SHERD_SEALED, SHERD_REASON_NONE, reply);
    } else if (rc == -ENOMEM || rc == -ENOSPC) {
        if (rc == -ENOMEM)
            q->counters->no_memory++;
        else
            q->counters->store_fault++;
        sherd_replies_add_small(q->replies, r, SHERD_NACK, SHERD_REASON_FULL, reply);
    } else {
        q->counters->map_refused++;
        sherd_replies_add_small(q->replies, r, SHERD_NACK, SHERD_REASON_BAD, reply);
    }
}

static void on_seal(struct sherd_requests *q, const struct sherd_request *r,
                    struct sherd_router_reply *reply)
{
    int rc = sherd_metadata_seal(q->metadata, r->body);

    if (rc == 0) sherd_caches_fit(q->caches);
    answer_seal(q, r, rc, reply);
}

static void on_ping(struct sherd_requests *q, const struct sherd_request *r,
                    struct sherd_router_reply *reply)
{
    enum { SLOW_COMMIT_US = 200000 };
    bool is_slow = q->metadata->stores->main->commit_us > SLOW_COMMIT_US;
    uint8_t body[SHERD_PONG_BODY_BYTES];
    struct sherd_answer a = {.kind = SHERD_PONG,
                             .flags = is_slow ? SHERD_ANSWER_BUSY : 0,
                             .epoch = atomic_load(&q->signals->busy_percent),
                             .body = sherd_pong_body(q->clock->own_ms, body)};

    sherd_replies_add(q->replies, r, &a, NULL, reply);
}

static void on_get_map(struct sherd_requests *q, const struct sherd_request *r,
                       struct sherd_router_reply *reply)
{
    struct sherd_answer a = {
        .kind = SHERD_MAP, .body = {q->metadata->map, q->metadata->map_size}
    };

    sherd_replies_add(q->replies, r, &a, NULL, reply);
}

static void on_find_keeper(struct sherd_requests *q, const struct sherd_request *r,
                           struct sherd_router_reply *reply)
{
    struct sherd_keeper_news news;
    struct sherd_answer a = {.kind = SHERD_RESULT};

    sherd_keeper_post_get(&q->signals->keeper, &news);
    if (news.term != 0) a.body = (struct sherd_bytes){news.endpoint, strlen(news.endpoint)};
    sherd_replies_add(q->replies, r, &a, NULL, reply);
}

/* Another node tells the generation of its store. */
static void on_heartbeat(struct sherd_requests *q, const struct sherd_request *r,
                         const struct sherd_report *report, struct sherd_router_reply *reply)
{
    uint8_t body[sizeof(uint64_t)];
    struct sherd_answer a = {
        .kind = SHERD_HEARD, .body = {body, sizeof(body)}
    };
    uint64_t highest = 0;

    if (!sherd_witness_hear(&q->metadata->witness, report, &highest)) {
        sherd_replies_add_small(q->replies, r, SHERD_NACK, SHERD_REASON_STRANGER, reply);
        return;
    }
    atomic_store(&q->signals->is_dialled, true);
    sherd_bytes_put_u64(body, highest);
    sherd_replies_add(q->replies, r, &a, NULL, reply);
}

static void on_stats(struct sherd_requests *q, const struct sherd_request *r,
                     const struct sherd_rights *rights, struct sherd_router_reply *reply)
{
    char *text = sherd_node_stats_json(q->stats, rights);
    struct sherd_answer a = {
        .kind = SHERD_STATS_ARE, .body = {text, text ? strlen(text) : 0}
    };

    sherd_replies_add(q->replies, r, &a, NULL, reply);
    free(text);
}

/* A large answer that nobody gets is not made: one message could ask for gigabytes of them. */
static bool is_answer_dropped(struct sherd_requests *q, const struct sherd_request *r,
                              const struct sherd_router_reply *reply)
{
    if (r->id != 0 && reply->buffer.size <= SHERD_ANSWERS_BYTES_MAX) return false;
    q->counters->answers_dropped++;
    return true;
}

static void on_context(struct sherd_requests *q, const struct sherd_request *r,
                       struct sherd_router_reply *reply)
{
    struct sherd_bytes_reader in = sherd_bytes_read(r->body);
    struct sherd_answer a = {.kind = SHERD_RESULT};

    if (is_answer_dropped(q, r, reply)) return;

    char *text = sherd_context_text(q->stats->context, sherd_bytes_take_u64(&in));

    if (!text) {
        q->counters->no_memory++;
        return;
    }
    a.body = (struct sherd_bytes){text, strlen(text)};
    sherd_replies_add(q->replies, r, &a, NULL, reply);
    free(text);
}

static void on_get_users(struct sherd_requests *q, const struct sherd_request *r,
                         const struct sherd_rights *rights, struct sherd_router_reply *reply)
{
    struct sherd_answer a = {.kind = SHERD_USERS};
    void *body = NULL;

    if (is_answer_dropped(q, r, reply)) return;
    if (sherd_users_answer(q->guard->access->users, r, sherd_rights_only_user(rights), &body,
                           &a.body.size) < 0) {
        q->counters->no_memory++;
        return;
    }
    a.body.data = body;
    sherd_replies_add(q->replies, r, &a, NULL, reply);
    free(body);
}

/* A LIST of one partition; of the others, all but LIST CHANGES are for the background alone. */
static bool names_partition(const struct sherd_request *r)
{
    return r->what == SHERD_LIST_KEYS || r->what == SHERD_LIST_LOCKED ||
           r->what == SHERD_LIST_DIGEST;
}

/* Whether the meter may believe the flags of this sender's requests. */
static bool is_operator(const struct sherd_rights *rights)
{
    return rights->role >= SHERD_ROLE_GATEWAY && !rights->is_limited;
}

static void on_meter(struct sherd_requests *q, const struct sherd_request *r,
                     struct sherd_router_reply *reply)
{
    uint8_t body[SHERD_METER_RESULT_BYTES_MAX];
    struct sherd_answer a = {.kind = SHERD_RESULT};

    if (is_answer_dropped(q, r, reply)) return;
    a.body = (struct sherd_bytes){body, sherd_meter_answer(q->keys->meter, r->body, body)};
    if (a.body.size != 0) {
        sherd_replies_add(q->replies, r, &a, NULL, reply);
        return;
    }
    q->counters->bad_request++;
    sherd_replies_add_small(q->replies, r, SHERD_NACK, SHERD_REASON_BAD, reply);
}

static void on_list(struct sherd_requests *q, const struct sherd_request *r,
                    const struct sherd_rights *rights, struct sherd_router_reply *reply)
{
    struct sherd_answer a;

    if (is_answer_dropped(q, r, reply)) return;
    memset(&a, 0, offsetof(struct sherd_answer, entries));
    a.kind = SHERD_PAGE;
    a.max = SHERD_BALLOT_ZERO;
    if (r->what == SHERD_LIST_UPLOADS) {
        a.flags = SHERD_ANSWER_END;
        a.body = sherd_large_values_take_news(q->keys->large);
    } else {
        sherd_listing_answer(q->listing, r, rights, &reply->buffer, &a);
        if (names_partition(r) && !is_operator(rights))
            sherd_meter_note_page(q->keys->meter, r, a.body);
    }
    sherd_replies_add(q->replies, r, &a, NULL, reply);
}

static void on_list_ordered(struct sherd_requests *q, const struct sherd_request *r,
                            const struct sherd_rights *rights, struct sherd_router_reply *reply)
{
    struct sherd_answer a = {.kind = SHERD_RESULT};

    if (is_answer_dropped(q, r, reply)) return;

    enum sherd_reason reason = sherd_ordered_answer(q->listing, r, rights, &a.body);

    if (reason == SHERD_REASON_NONE) {
        sherd_replies_add(q->replies, r, &a, NULL, reply);
    } else if (reason == SHERD_REASON_DENIED) {
        sherd_requests_deny(q, r, rights, reply);
    } else if (reason == SHERD_REASON_STRANGER) {
        count_stale(q, reason);
        sherd_replies_add_small(q->replies, r, SHERD_STALE, reason, reply);
    } else {
        if (reason == SHERD_REASON_BAD) q->counters->bad_request++;
        sherd_replies_add_small(q->replies, r, SHERD_NACK, reason, reply);
    }
}

/* Requests that name a partition are served only in the epoch that both know and that is live. */
static bool is_current(struct sherd_requests *q, const struct sherd_request *r,
                       struct sherd_router_reply *reply)
{
    enum sherd_reason reason = q->metadata->serial.is_unconfirmed
                                   ? SHERD_REASON_STRANGER
                                   : sherd_partitions_check_request(q->partitions, r);

    if (reason == SHERD_REASON_NONE &&
        sherd_metadata_awaits_durable_seal(q->metadata, r->partition))
        reason = SHERD_REASON_SEALING;
    if (reason == SHERD_REASON_NONE) return true;
    count_stale(q, reason);
    sherd_replies_add_small(q->replies, r, SHERD_STALE, reason, reply);
    return false;
}

static void on_large_value(struct sherd_requests *q, struct sherd_request *r,
                           struct sherd_router_reply *reply)
{
    sherd_key_requests_place(q->keys, r);
    if (r->kind == SHERD_UPLOADED && !is_current(q, r, reply)) return;

    enum sherd_reason reason = sherd_large_values_serve(q->keys->large, q->keys->records, r);

    sherd_replies_add_small(q->replies, r, reason == SHERD_REASON_NONE ? SHERD_ACK : SHERD_NACK,
                            reason, reply);
}

static void on_node_request(struct sherd_requests *q, const struct sherd_request *r,
                            const struct sherd_rights *rights, bool is_local,
                            struct sherd_router_reply *reply)
{
    struct sherd_report report;

    switch (r->kind) {
    case SHERD_PING: on_ping(q, r, reply); return;
    case SHERD_GET_MAP: on_get_map(q, r, reply); return;
    case SHERD_FIND_KEEPER: on_find_keeper(q, r, reply); return;
    case SHERD_STATS: on_stats(q, r, rights, reply); return;
    case SHERD_LIST_ORDERED: on_list_ordered(q, r, rights, reply); return;
    case SHERD_GET_USERS: on_get_users(q, r, rights, reply); return;
    case SHERD_METER: on_meter(q, r, reply); return;
    case SHERD_CONTEXT:
        if (r->body.size != sizeof(uint64_t) || !q->stats->context) break;
        on_context(q, r, reply);
        return;
    case SHERD_PAUSE:
        sherd_backups_serve(q->keys->backups, r, q->partitions, q->clock->now_ms, q->replies,
                            reply);
        return;
    case SHERD_USAGE:
        if (sherd_activity_add(q->activity, r->body, rights, q->clock->now_ms) < 0) break;
        sherd_replies_add_small(q->replies, r, SHERD_ACK, SHERD_REASON_NONE, reply);
        return;
    case SHERD_HEARTBEAT:
        if (sherd_report_decode(r->body, &report) < 0) break;
        on_heartbeat(q, r, &report, reply);
        return;
    case SHERD_RECOVER:
        atomic_fetch_add(&q->signals->recover_asked, 1);
        sherd_replies_add_small(q->replies, r, SHERD_ACK, SHERD_REASON_NONE, reply);
        return;
    case SHERD_SEAL:
        if (!is_local) break;
        on_seal(q, r, reply);
        return;
    case SHERD_RELEASE:
        if (!is_local) break;
        if (sherd_partitions_only_retains(q->partitions, r->since, r->epoch))
            sherd_metadata_forget(q->metadata, (uint16_t)r->since);
        sherd_replies_add_small(q->replies, r, SHERD_ACK, SHERD_REASON_NONE, reply);
        return;
    case SHERD_LIVE:
        if (!is_local) break;
        sherd_partitions_hear_live(q->partitions, r->since);
        sherd_replies_add_small(q->replies, r, SHERD_SEALED, SHERD_REASON_NONE, reply);
        return;
    default: break;
    }
    q->counters->bad_request++;
    sherd_replies_add_small(q->replies, r, SHERD_NACK, SHERD_REASON_BAD, reply);
}

static bool is_for_one_key(const struct sherd_request *r)
{
    switch (r->kind) {
    case SHERD_PREPARE:
    case SHERD_PROMISE:
    case SHERD_READ:
    case SHERD_SETTLE:
    case SHERD_RECALL:
    case SHERD_COMMIT:
    case SHERD_ABORT:
    case SHERD_INSERT:
    case SHERD_SHED:
    case SHERD_DISCARD: return true;
    default: return false;
    }
}

enum sherd_lane sherd_requests_lane_of(const struct sherd_requests *q, struct sherd_request *r)
{
    struct sherd_store *store = q->metadata->stores->main;

    if (!store->is_impatient) return SHERD_LANE_MEMORY;
    switch (is_for_one_key(r) ? SHERD_READ : r->kind) {
    case SHERD_READ:
    case SHERD_UPLOADED: sherd_key_requests_place(q->keys, r); break;
    case SHERD_CONFIRM:
    case SHERD_FORGET:
    case SHERD_MIRROR: break;
    case SHERD_LIST:
        if (!names_partition(r)) return SHERD_LANE_MEMORY;
        break;
    case SHERD_LIST_ORDERED: return SHERD_LANE_SETTLED;
    case SHERD_SEAL:
    case SHERD_RELEASE: return SHERD_LANE_COMMIT;
    default: return SHERD_LANE_MEMORY;
    }
    if (r->partition >= q->partitions->count || sherd_stores_of(q->metadata->stores, r->partition) != store)
        return SHERD_LANE_MEMORY;
    if (r->kind == SHERD_READ &&
        store->ops->is_durable(store, &(struct sherd_store_key){r->partition, r->key_hash, r->key}))
        return SHERD_LANE_SETTLED;
    return SHERD_LANE_COMMIT;
}

/* The background thread's lists only say where to look. The operations that follow read again. */
uint64_t sherd_requests_group_of(const struct sherd_requests *q, const struct sherd_request *r,
                                 enum sherd_lane lane)
{
    uint64_t seen = q->metadata->stores->main->seen;

    if (lane == SHERD_LANE_MEMORY) return r->kind == SHERD_LIST ? 0 : seen;
    return MAX(seen, sherd_metadata_group_of(q->metadata, r->partition));
}

void sherd_requests_deny(struct sherd_requests *q, const struct sherd_request *r,
                         const struct sherd_rights *rights, struct sherd_router_reply *reply)
{
    sherd_guard_note_denial(q->guard, rights, r);
    sherd_replies_add_small(q->replies, r, SHERD_NACK, SHERD_REASON_DENIED, reply);
}

bool sherd_requests_admit(struct sherd_requests *q, const struct sherd_request *r,
                          const struct sherd_rights *rights, struct sherd_router_reply *reply)
{
    enum sherd_permission permission = sherd_rights_check(rights, &q->partitions->namespaces, r);

    if (permission == SHERD_PERMITTED) return true;
    /* A LEASE names no epoch, so it cannot be stale. */
    if (permission != SHERD_FOREIGN || r->kind == SHERD_LEASE || is_current(q, r, reply))
        sherd_requests_deny(q, r, rights, reply);
    return false;
}

void sherd_requests_serve(struct sherd_requests *q, struct sherd_request *r,
                          const struct sherd_rights *rights, bool is_local, zmq_msg_t *frame,
                          struct sherd_router_reply *reply)
{
    q->counters->requests++;
    if (!is_local && sherd_load_counts(r))
        sherd_load_add(q->load, q->clock->now_ms, SHERD_LOAD_REQUEST_MS);
    if (is_for_one_key(r)) {
        sherd_key_requests_place(q->keys, r);
        if (is_current(q, r, reply))
            sherd_key_requests_serve(
                q->keys, r, (struct sherd_requester){is_local, is_operator(rights)}, frame, reply);
        return;
    }
    switch (r->kind) {
    case SHERD_LEASE:
    case SHERD_UPLOADED: on_large_value(q, r, reply); break;
    case SHERD_CONFIRM:
    case SHERD_FORGET:
        if (is_current(q, r, reply)) sherd_collection_serve(q->keys, r, reply);
        break;
    case SHERD_LIST:
        if (names_partition(r)) {
            if (is_current(q, r, reply)) on_list(q, r, rights, reply);
        } else if (is_local || r->what == SHERD_LIST_CHANGES) {
            on_list(q, r, rights, reply);
        } else {
            on_node_request(q, r, rights, is_local, reply); /* refused there */
        }
        break;
    default: on_node_request(q, r, rights, is_local, reply); break;
    }
}
