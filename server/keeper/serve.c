#include "server/keeper/serve.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/access/roster.h"
#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "coord/membership/nodes.h"
#include "server/access/tenancy.h"
#include "server/common/versions.h"
#include "server/keeper/migration.h"
#include "server/keeper/node_change.h"
#include "server/keeper/rebalance/pool_change.h"
#include "server/keeper/stats.h"
#include "server/origin/backend/backend.h"

enum { TURN_MESSAGES_MAX = 256 };

/* 0, or negative errno: the socket is broken. */
static int send_reply(struct sherd_keeper_server *s)
{
    int rc = sherd_unread_add(s->peers->unread, sherd_router_connection(&s->in), &s->reply)
                 ? sherd_router_send(s->socket, &s->in.identity, &s->reply)
                 : -EAGAIN;

    if (rc == 0) return 0;
    s->counters->messages_dropped++;
    return rc == -EAGAIN || rc == -EHOSTUNREACH || rc == -ENOMEM ? 0 : rc;
}

static void send(struct sherd_keeper_server *s, const struct sherd_request *r,
                 struct sherd_answer *a)
{
    if (r->id == 0) return;
    a->id = r->id;
    a->slot = r->slot;
    if (s->reply.buffer.size > SHERD_ANSWERS_BYTES_MAX ||
        sherd_router_add_answer(&s->reply, a, NULL) < 0)
        s->counters->messages_dropped++;
}

static void refuse(struct sherd_keeper_server *s, const struct sherd_request *r,
                   enum sherd_reason reason)
{
    struct sherd_answer a = {.kind = SHERD_NACK, .reason = (uint8_t)reason};

    send(s, r, &a);
}

static void answer(struct sherd_keeper_server *s, const struct sherd_request *r,
                   enum sherd_message_kind kind, struct sherd_bytes body)
{
    struct sherd_answer a = {
        .kind = (uint8_t)kind, .map_version = s->authority->membership.map->version, .body = body};

    send(s, r, &a);
}

static void answer_plain(struct sherd_keeper_server *s, const struct sherd_request *r,
                         enum sherd_message_kind kind)
{
    answer(s, r, kind, (struct sherd_bytes){NULL, 0});
}

/* A copy that is tried out elsewhere is not to have the original refused. */
static void note_serial(struct sherd_keeper_server *s, const struct sherd_report *r)
{
    const char *endpoint = s->authority->membership.map->nodes[r->node].endpoint;

    if (r->endpoint == sherd_newcomer_hash(endpoint))
        sherd_keeper_serials_note(s->serials, r);
    else
        sherd_keeper_refusals_warn_elsewhere(s->refusals, r);
}

static void answer_heard(struct sherd_keeper_server *s, const struct sherd_request *r,
                         const struct sherd_report *report)
{
    uint8_t body[sizeof(uint64_t) + 1];
    bool has_followed = sherd_keeper_serials_has_followed(s->serials, report);
    struct sherd_answer a = {
        .kind = SHERD_HEARD,
        .epoch = sherd_newcomer_replaced_in(&s->authority->membership, report),
        .body = {body, sizeof(body)}
    };

    sherd_bytes_put_u8(sherd_bytes_put_u64(body, sherd_keeper_serials_heard(s->serials, report)),
                       has_followed);
    send(s, r, &a);
}

static void refuse_report(struct sherd_keeper_server *s, const struct sherd_request *r,
                          const struct sherd_report *report, enum sherd_reason reason)
{
    struct sherd_answer a = {.kind = SHERD_NACK,
                             .reason = (uint8_t)reason,
                             .epoch =
                                 sherd_newcomer_replaced_in(&s->authority->membership, report)};

    send(s, r, &a);
}

static bool is_from_elsewhere(enum sherd_newcomer verdict)
{
    return verdict == SHERD_NEWCOMER_ELSEWHERE || verdict == SHERD_NEWCOMER_UNSEEN;
}

/* Whether the report may have been meant for another cluster's keeper. */
static bool may_mean_another(const struct sherd_keeper_server *s, const struct sherd_report *r,
                             enum sherd_newcomer verdict)
{
    const struct sherd_map *map = s->authority->membership.map;

    return r->node >= map->node_count || is_from_elsewhere(verdict) ||
           (r->cluster != 0 && r->cluster != map->cluster);
}

/* SESSION tells a store that has been replaced to come back with a new incarnation. */
static enum sherd_reason reason_to_refuse(const struct sherd_keeper_server *s,
                                          const struct sherd_report *r, enum sherd_newcomer verdict)
{
    const struct sherd_membership *m = &s->authority->membership;

    if (may_mean_another(s, r, verdict)) return SHERD_REASON_STRANGER;
    return sherd_membership_knows_map(m, r) &&
                   sherd_member_had(&m->members[r->node], r->incarnation)
               ? SHERD_REASON_SESSION
               : SHERD_REASON_BAD;
}

static bool is_of_removed(const struct sherd_keeper_server *s, const struct sherd_report *r)
{
    const struct sherd_membership *m = &s->authority->membership;

    return r->node < m->map->node_count && !sherd_map_has_node(m->map, r->node) &&
           !m->config.provisional && sherd_membership_knows_map(m, r);
}

/* MISSING makes the server exit, so it waits until the removal is durable. */
static enum sherd_reason reason_for_removed(const struct sherd_keeper_server *s,
                                            const struct sherd_report *r)
{
    const struct sherd_membership *m = &s->authority->membership;

    if (r->cluster == 0 && r->endpoint != sherd_newcomer_hash(m->map->nodes[r->node].endpoint))
        return SHERD_REASON_STRANGER;
    return m->config.republish ? SHERD_REASON_SEALING : SHERD_REASON_MISSING;
}

static void on_heartbeat(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    struct sherd_report report;
    enum sherd_newcomer verdict;

    s->counters->heartbeats++;
    if (sherd_report_decode(r->body, &report) < 0) {
        s->counters->bad_request++;
        refuse(s, r, SHERD_REASON_BAD);
        return;
    }
    if (is_of_removed(s, &report)) {
        refuse(s, r, reason_for_removed(s, &report));
        return;
    }
    /* An old copy, or a report that was overtaken: only its sender can tell, by the answer. */
    if (report.serial < sherd_keeper_serials_heard(s->serials, &report)) {
        s->counters->reports_refused++;
        sherd_keeper_refusals_set_rollback(s->refusals, report.node, true);
        answer_heard(s, r, &report);
        return;
    }
    verdict = sherd_keeper_claims_judge(s->claims, &report);
    if (verdict == SHERD_NEWCOMER_EARLY) {
        refuse_report(s, r, &report, SHERD_REASON_SEALING);
        return;
    }
    if (!is_from_elsewhere(verdict)) {
        s->authority->clusters[report.node] = report.cluster;
        if (sherd_keeper_authority_wants(s->authority, report.cluster, report.map_version)) {
            refuse_report(s, r, &report, SHERD_REASON_EPOCH); /* which it answers with a SEAL */
            return;
        }
    }
    if (verdict != SHERD_NEWCOMER_WELCOME ||
        !sherd_membership_hear(&s->authority->membership, &report, s->authority->now_ms)) {
        s->counters->reports_refused++;
        sherd_keeper_refusals_add(s->refusals, &report, verdict);
        refuse_report(s, r, &report, reason_to_refuse(s, &report, verdict));
        return;
    }
    sherd_keeper_peers_remember(s->peers, &report, &s->in);
    sherd_keeper_refusals_set_rollback(s->refusals, report.node, false);
    note_serial(s, &report);
    answer_heard(s, r, &report);
    sherd_keeper_peers_push(s->peers, report.node);
}

static void on_seal(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    int rc = sherd_keeper_authority_adopt(s->authority, r->body);

    if (rc == -EBADMSG) s->counters->bad_request++;
    if (rc < 0)
        refuse(s, r, rc == -ENOMEM ? SHERD_REASON_FULL : SHERD_REASON_BAD);
    else
        answer_plain(s, r, SHERD_SEALED);
}

/* SEALING says that the map is only what some node has shown during a takeover. */
static void on_get_map(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    struct sherd_answer a = {
        .kind = SHERD_MAP,
        .reason =
            s->authority->membership.config.provisional ? SHERD_REASON_SEALING : SHERD_REASON_NONE,
        .map_version = s->authority->membership.map->version,
        .body = {s->authority->bytes, s->authority->size}
    };

    send(s, r, &a);
}

static bool refuses_other_cluster(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    const struct sherd_map *map = s->authority->membership.map;

    if (r->since == 0 || map->version == 0 || r->since == map->cluster) return false;
    refuse(s, r, SHERD_REASON_STRANGER);
    return true;
}

static void on_stats(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    if (refuses_other_cluster(s, r)) return;

    char *text = sherd_keeper_stats(s);

    answer(s, r, SHERD_STATS_ARE, (struct sherd_bytes){text, text ? strlen(text) : 0});
    free(text);
}

/* What an operator asks cannot be undone. Addresses are used again, and so are names: a request
 * that was long on its way must not drop the namespace that has its name now. */
static bool refuses_other_map(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    const struct sherd_map *map = s->authority->membership.map;
    struct sherd_answer stale = {
        .kind = SHERD_STALE, .reason = SHERD_REASON_EPOCH, .map_version = map->version};

    if (map->version == 0) return false;
    if (r->since != map->cluster) {
        refuse(s, r, SHERD_REASON_STRANGER);
        return true;
    }
    if (r->epoch == map->version) return false; /* versions fit 32 bits, as epochs do */
    send(s, r, &stale);
    return true;
}

static bool is_on_etcd(const struct sherd_keeper_server *s)
{
    return sherd_lease_kind_of(s->authority->office->lease) == SHERD_LEASE_ETCD;
}

/* Servers have the same settings for origins, so the keeper's stand for all. */
static bool allows_origin(const struct sherd_keeper_server *s,
                          const struct sherd_namespace_change *change)
{
    char reason[SHERD_BACKEND_REASON_SIZE];
    bool is_given = change->action == SHERD_NAMESPACE_CREATE || (change->rules & SHERD_RULE_ORIGIN);

    if (!is_given || change->ns.origin[0] == '\0') return true;

    struct sherd_backend *backend =
        sherd_backend_open(change->ns.origin, s->authority->conf, reason);
    bool is_allowed = backend != NULL;

    if (!is_allowed) log_warn("keeper: refuses an origin for %s: %s", change->ns.name, reason);
    sherd_backend_close(backend);
    return is_allowed;
}

static enum sherd_reason change_namespace(struct sherd_keeper_server *s,
                                          const struct sherd_namespace_change *change,
                                          const struct sherd_rights *rights)
{
    enum sherd_reason reason =
        sherd_tenancy_check(rights, &s->authority->membership.map->namespaces, change);

    if (reason != SHERD_REASON_NONE && !sherd_account_relay_may_drop(s->accounts, change))
        return reason;
    if (change->action == SHERD_NAMESPACE_CREATE && change->ns.strategy == SHERD_STRATEGY_RAFT &&
        !is_on_etcd(s))
        return SHERD_REASON_NO_ETCD;
    if (!allows_origin(s, change)) return SHERD_REASON_BAD_ORIGIN;
    return sherd_membership_change(&s->authority->membership, change, s->authority->now_ms);
}

static void on_namespace(struct sherd_keeper_server *s, const struct sherd_request *r,
                         const struct sherd_rights *rights)
{
    struct sherd_namespace_change change;
    enum sherd_reason reason = SHERD_REASON_BAD;

    if (refuses_other_map(s, r)) return;
    if (sherd_namespace_change_decode(r->body, &change) == 0)
        reason = change_namespace(s, &change, rights);
    if (reason != SHERD_REASON_NONE) {
        refuse(s, r, reason);
        return;
    }
    log_info("keeper: the operator %s the namespace %s",
             change.action == SHERD_NAMESPACE_CREATE ? "makes"
             : change.action == SHERD_NAMESPACE_SET  ? "changes"
                                                     : "drops",
             change.ns.name);
    answer_plain(s, r, SHERD_SEALED);
}

static void on_configure(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    struct sherd_setting_change change;
    enum sherd_reason reason = SHERD_REASON_BAD;

    if (refuses_other_map(s, r)) return;
    if (sherd_setting_change_decode(r->body, &change) == 0)
        reason = sherd_membership_configure(&s->authority->membership, &change);
    if (reason == SHERD_REASON_NONE)
        answer_plain(s, r, SHERD_SEALED);
    else
        refuse(s, r, reason);
}

/* NODE and POOL, whose refusals come with a sentence. */
static void on_node_or_pool(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    char why[SHERD_KEEPER_PROBLEM_SIZE];
    struct sherd_answer a = {.kind = SHERD_RESULT,
                             .map_version = s->authority->membership.map->version};

    if (refuses_other_map(s, r)) return;
    a.reason = (uint8_t)(r->kind == SHERD_NODE
                             ? sherd_keeper_change_node(s->authority, s->peers, r->body, why)
                             : sherd_keeper_change_pool(&s->authority->membership, r->body, why));
    a.body = (struct sherd_bytes){why, strlen(why)};
    send(s, r, &a);
}

static void on_rebalance(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    const uint8_t *is_paused = r->body.data;
    enum sherd_reason reason = SHERD_REASON_BAD;

    if (refuses_other_map(s, r)) return;
    if (r->body.size == 1 && *is_paused <= 1)
        reason = sherd_membership_pause(&s->authority->membership, *is_paused != 0);
    if (reason != SHERD_REASON_NONE) {
        refuse(s, r, reason);
        return;
    }
    log_info("keeper: the operator %s the planned moves", *is_paused ? "pauses" : "resumes");
    answer_plain(s, r, SHERD_SEALED);
}

static void on_accept_loss(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    if (refuses_other_map(s, r)) return;
    if (!sherd_membership_accept_loss(&s->authority->membership)) {
        refuse(s, r, SHERD_REASON_SEALING);
        return;
    }
    log_warn("keeper: the operator accepts the loss of what cannot be rebuilt");
    answer_plain(s, r, SHERD_ACK);
}

static void on_migrate(struct sherd_keeper_server *s, const struct sherd_request *r)
{
    char refusal[SHERD_KEEPER_PROBLEM_SIZE];

    if (refuses_other_map(s, r)) return;
    sherd_keeper_migration_begin(s->authority, refusal);
    answer(s, r, SHERD_RESULT, (struct sherd_bytes){refusal, strlen(refusal)});
}

static void deny(struct sherd_keeper_server *s, const struct sherd_request *r,
                 const struct sherd_rights *rights)
{
    sherd_guard_note_denial(&s->guard, rights, r);
    refuse(s, r, SHERD_REASON_DENIED);
}

static void answer_users(struct sherd_keeper_server *s, const struct sherd_request *r,
                         const char *only)
{
    void *body = NULL;
    size_t size = 0;

    if (r->id == 0 || s->reply.buffer.size > SHERD_ANSWERS_BYTES_MAX ||
        sherd_users_answer(s->guard.access->users, r, only, &body, &size) < 0)
        s->counters->messages_dropped++;
    else
        answer(s, r, SHERD_USERS, (struct sherd_bytes){body, size});
    free(body);
}

struct role_search {
    const char *name;
    enum sherd_role role;
};

static void note_role(void *context, const struct sherd_user *user)
{
    struct role_search *search = context;

    if (strcmp(user->name, search->name) == 0) search->role = user->role;
}

static enum sherd_reason store_user(struct sherd_keeper_server *s,
                                    const struct sherd_rights *rights, struct sherd_user *user)
{
    struct role_search before = {user->name, SHERD_ROLE_NONE};
    enum sherd_reason reason;

    sherd_users_each_key(s->guard.access->users, note_role, &before);
    if (!sherd_rights_may_change_role(rights, before.role, user->role)) return SHERD_REASON_DENIED;
    reason = sherd_user_record_store(s->users, user);
    if (reason == SHERD_REASON_NONE)
        log_info("keeper: %s sets the user %s: %s", rights->name[0] ? rights->name : "the operator",
                 user->name, sherd_role_name(user->role));
    return reason;
}

/* Of a change that failed. Without an answer the client asks again, or says that it is uncertain.
 */
static bool may_have_been_saved(const struct sherd_keeper_server *s)
{
    return s->authority->office->is_lost || is_on_etcd(s);
}

static void on_set_user(struct sherd_keeper_server *s, const struct sherd_request *r,
                        const struct sherd_rights *rights)
{
    struct sherd_roster change = {0};
    enum sherd_reason reason = SHERD_REASON_MISSING;
    void *body = NULL;
    size_t size = 0;
    int rc = sherd_roster_merge(&change, r->body);

    if (rc == -ENOMEM) return; /* The request is not at fault, so it counts as lost. */
    if (rc >= 0 && change.count == 1) reason = store_user(s, rights, change.users);
    if (reason == SHERD_REASON_DENIED)
        deny(s, r, rights);
    else if (reason == SHERD_REASON_STORE_FULL && may_have_been_saved(s))
        s->counters->messages_dropped++;
    else if (reason != SHERD_REASON_NONE)
        refuse(s, r, reason);
    else if (sherd_roster_encode(change.users, 1, &body, &size) == 0)
        answer(s, r, SHERD_USERS, (struct sherd_bytes){body, size});
    free(body);
    sherd_roster_fini(&change);
}

static void on_request(struct sherd_keeper_server *s, const struct sherd_request *r,
                       const struct sherd_rights *rights, uint64_t session)
{
    if (sherd_rights_check(rights, &s->authority->membership.map->namespaces, r) !=
        SHERD_PERMITTED) {
        deny(s, r, rights);
        return;
    }
    switch (r->kind) {
    case SHERD_GET_USERS: answer_users(s, r, sherd_rights_only_user(rights)); return;
    case SHERD_SET_USER: on_set_user(s, r, rights); return;
    case SHERD_NAMESPACE: on_namespace(s, r, rights); return;
    case SHERD_CONFIGURE: on_configure(s, r); return;
    case SHERD_NODE:
    case SHERD_POOL: on_node_or_pool(s, r); return;
    case SHERD_REBALANCE: on_rebalance(s, r); return;
    case SHERD_HEARTBEAT: on_heartbeat(s, r); return;
    case SHERD_STARTING:
        sherd_membership_hear_starting(&s->authority->membership, r->since, r->id,
                                       s->authority->now_ms);
        return;
    case SHERD_SEAL:
        if (!s->authority->membership.config.provisional) break;
        on_seal(s, r);
        return;
    case SHERD_GET_MAP: on_get_map(s, r); return;
    case SHERD_STATS: on_stats(s, r); return;
    case SHERD_ACCOUNT:
        if (!refuses_other_cluster(s, r))
            sherd_account_relay_submit(s->accounts, r, rights, session, &s->in);
        return;
    case SHERD_PING: answer_plain(s, r, SHERD_PONG); return;
    case SHERD_MIGRATE: on_migrate(s, r); return;
    case SHERD_ACCEPT_LOSS: on_accept_loss(s, r); return;
    default: break;
    }
    s->counters->bad_request++;
    refuse(s, r, SHERD_REASON_BAD);
}

static int serve_message(struct sherd_keeper_server *s)
{
    const struct sherd_map *map = s->authority->membership.map;
    const struct sherd_rights *rights;
    struct sherd_wire_reader in;
    struct sherd_envelope e, back = sherd_keeper_peers_envelope(s->peers, SHERD_ANSWERS);
    struct sherd_request r;
    int rc;

    if (sherd_wire_open(&in, s->in.views, s->in.frame_count, &e) < 0 || e.type != SHERD_REQUESTS) {
        s->counters->bad_message++;
        sherd_versions_answer(s->socket, &s->in);
        return 0;
    }
    rights = sherd_guard_identify(&s->guard, &s->in, &map->namespaces, map->version);
    if (rights->role >= SHERD_ROLE_WRITER)
        sherd_hlc_merge(&s->peers->clock, e.clock, sherd_clock_wall_ms_now());
    back.session = e.session;
    if (sherd_router_begin(&s->reply, &back) < 0) return 0; /* asked again */
    while ((rc = sherd_wire_next_request(&in, &r)) == 0)
        on_request(s, &r, rights, e.session);
    if (rc == -EBADMSG) s->counters->bad_message++;
    return s->reply.count > 0 ? send_reply(s) : 0;
}

int sherd_keeper_serve(struct sherd_keeper_server *s)
{
    for (int i = 0; i < TURN_MESSAGES_MAX; i++) {
        int rc = sherd_router_receive(s->socket, &s->in);

        if (rc == -EAGAIN) return 0;
        if (rc == -EBADMSG || rc == -ENOMEM) {
            s->counters->bad_message++;
            continue;
        }
        if (rc == 0) rc = serve_message(s);
        if (rc < 0) return rc;
    }
    return 0;
}

void sherd_keeper_server_fini(struct sherd_keeper_server *s)
{
    sherd_router_message_fini(&s->in);
    sherd_router_reply_fini(&s->reply);
}
