/* serve.c - the keeper's messages. Answers and pushes to a peer that is gone, or does not
 * read, are dropped and counted: it asks again with its next heartbeat. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "server/keeper/keeper_parts.h"

enum { WARN_EVERY_MS = 10000 };

static struct sherd_envelope envelope_of(struct sherd_keeper *k, uint8_t type)
{
    uint64_t wall_ms = sherd_clock_wall_ms_now();

    if (sherd_hlc_is_stranded(&k->clock, wall_ms)) k->clock = (struct sherd_hlc){0};
    return (struct sherd_envelope){
        .type = type,
        .map_version = k->membership.map->version,
        .clock = sherd_hlc_next(&k->clock, wall_ms),
    };
}

/* 0, or negative errno: the socket is broken. */
static int send_reply(struct sherd_keeper *k)
{
    int rc = sherd_router_send(k->socket, &k->in.identity, &k->reply);

    if (rc == 0) return 0;
    k->counters.messages_dropped++;
    return rc == -EAGAIN || rc == -EHOSTUNREACH || rc == -ENOMEM ? 0 : rc;
}

/* Pushes */

static void forget_peer(struct sherd_keeper_peer *peer)
{
    if (peer->known) zmq_msg_close(&peer->identity);
    peer->known = false;
}

/* Sends what the node lacks. `asks`: LIVE in any case; a node that knows it already reports at
 * once. */
static void push(struct sherd_keeper *k, uint16_t node, bool asks)
{
    struct sherd_keeper_peer *peer = &k->peers[node];
    struct sherd_envelope e = envelope_of(k, SHERD_REQUESTS);
    struct sherd_request seal = {.kind = SHERD_SEAL, .shard_frame = -1};
    struct sherd_request live = {.kind = SHERD_LIVE, .since = k->live, .shard_frame = -1};
    bool lacks_map = peer->map_version < k->membership.map->version;
    bool lacks_any = lacks_map || peer->live < k->live;
    int rc;

    if (!peer->known || !k->bytes || (!asks && !lacks_any)) return;
    /* It may yet turn out to be another cluster's, which an empty node would keep for good. */
    if (k->membership.config.provisional && k->now_ms < k->hold_ms) return;
    e.incarnation = k->membership.members[node].incarnation;
    seal.body = (struct sherd_bytes){k->bytes, k->size};
    rc = sherd_router_begin(&k->push, &e);
    if (rc == 0 && lacks_map) rc = sherd_router_add_request(&k->push, &seal);
    if (rc == 0 && (asks || peer->live < k->live)) rc = sherd_router_add_request(&k->push, &live);
    if (rc == 0) rc = sherd_router_send(k->socket, &peer->identity, &k->push);
    if (rc < 0) k->counters.messages_dropped++;
    if (rc == -EHOSTUNREACH) forget_peer(peer);
}

void sherd_keeper_push_all(struct sherd_keeper *k)
{
    for (uint16_t i = 0; i < k->membership.map->node_count; i++)
        push(k, i, false);
}

void sherd_keeper_ask_all(struct sherd_keeper *k)
{
    for (uint16_t i = 0; i < k->membership.map->node_count; i++)
        push(k, i, true);
}

/* Requests */

static void send(struct sherd_keeper *k, const struct sherd_request *r, struct sherd_answer *a)
{
    if (r->id == 0) return;
    a->id = r->id;
    a->slot = r->slot;
    if (k->reply.buffer.size > SHERD_ANSWERS_BYTES_MAX ||
        sherd_router_add_answer(&k->reply, a, NULL) < 0)
        k->counters.messages_dropped++;
}

static void refuse(struct sherd_keeper *k, const struct sherd_request *r, enum sherd_reason reason)
{
    struct sherd_answer a = {.kind = SHERD_NACK, .reason = (uint8_t)reason};

    send(k, r, &a);
}

static void answer(struct sherd_keeper *k, const struct sherd_request *r,
                   enum sherd_message_kind kind, struct sherd_bytes body)
{
    struct sherd_answer a = {
        .kind = (uint8_t)kind, .map_version = k->membership.map->version, .body = body};

    send(k, r, &a);
}

static void answer_plain(struct sherd_keeper *k, const struct sherd_request *r,
                         enum sherd_message_kind kind)
{
    answer(k, r, kind, (struct sherd_bytes){NULL, 0});
}

/* Of one that holds a map which the keeper's does not come from. */
static void explain_map(const struct sherd_keeper *k, const struct sherd_report *r, char *out)
{
    const struct sherd_membership *m = &k->membership;
    const struct sherd_map *map = m->map;
    const size_t size = SHERD_KEEPER_REFUSAL_SIZE;

    if (map->version == 0 && m->config.init)
        snprintf(out, size,
                 "is of a cluster that exists: start the keeper's node with the keeper_dir that it "
                 "had; if that is gone for good, with --keeper-lost instead of --init");
    else if (k->now_ms < k->unfit_ms && m->config.provisional)
        snprintf(out, size,
                 "is not heard: a node's map has another code, or other nodes or partitions, than "
                 "the configuration of the keeper's node, whose log says more");
    else if (r->cluster != map->cluster)
        snprintf(out, size,
                 "is of another cluster: %016llx, this is %016llx; are its state_dir, and "
                 "keeper_dir, right?",
                 (unsigned long long)r->cluster, (unsigned long long)map->cluster);
    else if (r->map_version > map->version)
        snprintf(out, size,
                 "holds map %llu, newer than the keeper's %llu: unless another keeper runs, or has "
                 "taken over, keeper_dir is an old copy; move it away, and start once with "
                 "--keeper-lost",
                 (unsigned long long)r->map_version, (unsigned long long)map->version);
    else
        snprintf(out, size,
                 "holds map %llu of a keeper that was lost, which this one does not know: %s",
                 (unsigned long long)r->map_version,
                 sherd_newcomer_is_needed(m, r->node, k->now_ms)
                     ? "keep it as it is, too few others are heard to do without it"
                     : "stop it and move its store away");
}

/* Into the peer's `refusal`. False: the report was only late. */
static bool explain(struct sherd_keeper *k, const struct sherd_report *r,
                    enum sherd_newcomer verdict)
{
    const struct sherd_map *map = k->membership.map;
    const size_t size = SHERD_KEEPER_REFUSAL_SIZE;
    char *out = k->peers[r->node].refusal;

    if (r->node >= map->node_count)
        snprintf(out, size,
                 "is not in the keeper's file: restart the keeper's node with the new one");
    else if (verdict == SHERD_NEWCOMER_ELSEWHERE)
        snprintf(
            out, size,
            "is claimed by a server whose file does not say %s: stop that, or spell it so; if "
            "the node has moved, restart the keeper's node with the new file (without lmdb that is "
            "a second loss: see docs/operations.md first)",
            map->nodes[r->node].endpoint);
    else if (verdict == SHERD_NEWCOMER_UNSEEN)
        snprintf(out, size,
                 "is claimed by a new server that the keeper's node does not find at %s: is the "
                 "way shut, the name out of date, the old server still running, or the new one "
                 "another cluster's?",
                 map->nodes[r->node].endpoint);
    else if (r->cluster != 0 && !sherd_membership_knows_map(&k->membership, r))
        explain_map(k, r, out);
    else if (verdict == SHERD_NEWCOMER_OCCUPIED)
        snprintf(out, size,
                 "is claimed by a new server at %s, but still runs where it was before: if it is "
                 "to move, stop it there; else the nodes were numbered anew, which must be undone",
                 map->nodes[r->node].endpoint);
    else if (verdict == SHERD_NEWCOMER_WAITS)
        snprintf(out, size,
                 "lacks the store that it had, and too few others are here for a rebuild: start "
                 "those, or it with the right store and state_dir (first stop all that lack "
                 "theirs); if that is gone for good, with --store-lost (see "
                 "docs/operations.md)");
    else if (verdict == SHERD_NEWCOMER_MAY_RETURN)
        snprintf(out, size,
                 "lacks the store that it had, which with this code could answer with older "
                 "values later: start it with that store; if that is gone for good, with "
                 "--store-lost");
    else if (r->incarnation != k->membership.members[r->node].incarnation)
        snprintf(
            out, size,
            "speaks for a memory that it had before: late, or its store was put back, and will "
            "rejoin as a new one");
    else
        return false;
    return true;
}

static void warn_of_report(struct sherd_keeper *k, const struct sherd_report *r,
                           enum sherd_newcomer verdict)
{
    struct sherd_keeper_peer *peer = &k->peers[r->node];

    if (!explain(k, r, verdict)) {
        log_debug("keeper: a delayed report of node %u", r->node);
        return;
    }
    peer->refused_ms = k->now_ms;
    if (peer->warned_ms != 0 && k->now_ms - peer->warned_ms < WARN_EVERY_MS) return;
    peer->warned_ms = k->now_ms;
    log_warn("keeper: a report is refused: node %u %s", r->node, peer->refusal);
}

static void remember_peer(struct sherd_keeper *k, const struct sherd_report *r)
{
    struct sherd_keeper_peer *peer = &k->peers[r->node];

    forget_peer(peer);
    zmq_msg_init(&peer->identity);
    peer->known = zmq_msg_copy(&peer->identity, &k->in.identity) == 0;
    peer->map_version = r->map_version;
    peer->live = r->live;
    peer->has_old_store = false;
}

/* A copy that is tried out elsewhere is not to have the original refused. */
static void note_serial(struct sherd_keeper *k, const struct sherd_report *r)
{
    const char *endpoint = k->membership.map->nodes[r->node].endpoint;
    struct sherd_keeper_peer *peer = &k->peers[r->node];

    if (r->endpoint == sherd_newcomer_hash(endpoint)) {
        sherd_keeper_serials_note(&k->serials, r);
    } else if (r->serial != 0 && !peer->was_elsewhere) {
        peer->was_elsewhere = true;
        log_warn("keeper: node %u reports from a server whose file does not say %s: meanwhile an "
                 "old copy of its store may not be noticed",
                 r->node, endpoint);
    }
}

static void answer_heard(struct sherd_keeper *k, const struct sherd_request *r,
                         const struct sherd_report *report)
{
    uint8_t body[sizeof(uint64_t) + 1];
    bool has_followed =
        sherd_keeper_serials_has_followed(&k->serials, report, report->node == k->conf->self);
    struct sherd_answer a = {
        .kind = SHERD_HEARD,
        .epoch = sherd_newcomer_replaced_in(&k->membership, report),
        .body = {body, sizeof(body)}
    };

    sherd_bytes_put_u8(sherd_bytes_put_u64(body, sherd_keeper_serials_heard(&k->serials, report)),
                       has_followed);
    send(k, r, &a);
}

static void refuse_report(struct sherd_keeper *k, const struct sherd_request *r,
                          const struct sherd_report *report, enum sherd_reason reason)
{
    struct sherd_answer a = {.kind = SHERD_NACK,
                             .reason = (uint8_t)reason,
                             .epoch = sherd_newcomer_replaced_in(&k->membership, report)};

    send(k, r, &a);
}

static bool is_from_elsewhere(enum sherd_newcomer verdict)
{
    return verdict == SHERD_NEWCOMER_ELSEWHERE || verdict == SHERD_NEWCOMER_UNSEEN;
}

/* Whether the report may have been meant for another cluster's keeper. */
static bool may_mean_another(const struct sherd_keeper *k, const struct sherd_report *r,
                             enum sherd_newcomer verdict)
{
    const struct sherd_map *map = k->membership.map;

    return r->node >= map->node_count || is_from_elsewhere(verdict) ||
           (r->cluster != 0 && r->cluster != map->cluster);
}

/* SESSION tells a store that has been replaced to come back with a new incarnation. */
static enum sherd_reason reason_to_refuse(const struct sherd_keeper *k,
                                          const struct sherd_report *r, enum sherd_newcomer verdict)
{
    const struct sherd_membership *m = &k->membership;

    if (may_mean_another(k, r, verdict)) return SHERD_REASON_STRANGER;
    return sherd_membership_knows_map(m, r) &&
                   sherd_member_had(&m->members[r->node], r->incarnation)
               ? SHERD_REASON_SESSION
               : SHERD_REASON_BAD;
}

static void on_heartbeat(struct sherd_keeper *k, const struct sherd_request *r)
{
    struct sherd_report report;
    enum sherd_newcomer verdict;

    k->counters.heartbeats++;
    if (sherd_report_decode(r->body, &report) < 0) {
        k->counters.bad_request++;
        refuse(k, r, SHERD_REASON_BAD);
        return;
    }
    /* An old copy, or a report that was overtaken: only its sender can tell, by the answer. */
    if (report.serial < sherd_keeper_serials_heard(&k->serials, &report)) {
        k->counters.reports_refused++;
        k->peers[report.node].has_old_store = true;
        answer_heard(k, r, &report);
        return;
    }
    verdict = sherd_keeper_judge(k, &report);
    if (verdict == SHERD_NEWCOMER_EARLY) {
        refuse_report(k, r, &report, SHERD_REASON_SEALING);
        return;
    }
    if (!is_from_elsewhere(verdict)) {
        k->peers[report.node].cluster = report.cluster;
        if (sherd_keeper_wants(k, report.cluster, report.map_version)) {
            refuse_report(k, r, &report, SHERD_REASON_EPOCH); /* which it answers with a SEAL */
            return;
        }
    }
    if (verdict != SHERD_NEWCOMER_WELCOME ||
        !sherd_membership_hear(&k->membership, &report, k->now_ms)) {
        k->counters.reports_refused++;
        warn_of_report(k, &report, verdict);
        refuse_report(k, r, &report, reason_to_refuse(k, &report, verdict));
        return;
    }
    remember_peer(k, &report);
    note_serial(k, &report);
    answer_heard(k, r, &report);
    push(k, report.node, false);
}

static void on_seal(struct sherd_keeper *k, const struct sherd_request *r)
{
    int rc = sherd_keeper_adopt(k, r->body);

    if (rc == -EBADMSG) k->counters.bad_request++;
    if (rc < 0)
        refuse(k, r, rc == -ENOMEM ? SHERD_REASON_FULL : SHERD_REASON_BAD);
    else
        answer_plain(k, r, SHERD_SEALED);
}

/* SEALING says that the map is only what some node has shown during a takeover. */
static void on_get_map(struct sherd_keeper *k, const struct sherd_request *r)
{
    struct sherd_answer a = {
        .kind = SHERD_MAP,
        .reason = k->membership.config.provisional ? SHERD_REASON_SEALING : SHERD_REASON_NONE,
        .map_version = k->membership.map->version,
        .body = {k->bytes, k->size}
    };

    send(k, r, &a);
}

static void on_stats(struct sherd_keeper *k, const struct sherd_request *r)
{
    char *text = sherd_keeper_stats(k);

    answer(k, r, SHERD_STATS_ARE, (struct sherd_bytes){text, text ? strlen(text) : 0});
    free(text);
}

/* What an operator asks cannot be undone. Addresses are used again, and so are names: a request
 * that was long on its way must not drop the namespace that has its name now. */
static bool refuses_other_map(struct sherd_keeper *k, const struct sherd_request *r)
{
    const struct sherd_map *map = k->membership.map;
    struct sherd_answer stale = {
        .kind = SHERD_STALE, .reason = SHERD_REASON_EPOCH, .map_version = map->version};

    if (map->version == 0) return false;
    if (r->since != map->cluster) {
        refuse(k, r, SHERD_REASON_STRANGER);
        return true;
    }
    if (r->epoch == map->version) return false; /* versions fit 32 bits, as epochs do */
    send(k, r, &stale);
    return true;
}

static void on_namespace(struct sherd_keeper *k, const struct sherd_request *r)
{
    struct sherd_namespace_change change;
    enum sherd_reason reason = SHERD_REASON_BAD;

    if (refuses_other_map(k, r)) return;
    if (sherd_namespace_change_decode(r->body, &change) == 0)
        reason = sherd_membership_change(&k->membership, &change, k->now_ms);
    if (reason != SHERD_REASON_NONE) {
        refuse(k, r, reason);
        return;
    }
    log_info("keeper: the operator %s the namespace %s",
             change.action == SHERD_NAMESPACE_CREATE ? "makes"
             : change.action == SHERD_NAMESPACE_SET  ? "changes"
                                                     : "drops",
             change.ns.name);
    answer_plain(k, r, SHERD_SEALED);
}

static void on_accept_loss(struct sherd_keeper *k, const struct sherd_request *r)
{
    if (refuses_other_map(k, r)) return;
    if (!sherd_membership_accept_loss(&k->membership)) {
        refuse(k, r, SHERD_REASON_SEALING);
        return;
    }
    log_warn("keeper: the operator accepts the loss of what cannot be rebuilt");
    answer_plain(k, r, SHERD_ACK);
}

static void on_request(struct sherd_keeper *k, const struct sherd_request *r)
{
    switch (r->kind) {
    case SHERD_NAMESPACE: on_namespace(k, r); return;
    case SHERD_HEARTBEAT: on_heartbeat(k, r); return;
    case SHERD_STARTING:
        sherd_membership_hear_starting(&k->membership, r->since, r->id, k->now_ms);
        return;
    case SHERD_SEAL:
        if (!k->membership.config.provisional) break;
        on_seal(k, r);
        return;
    case SHERD_GET_MAP: on_get_map(k, r); return;
    case SHERD_STATS: on_stats(k, r); return;
    case SHERD_PING: answer_plain(k, r, SHERD_PONG); return;
    case SHERD_ACCEPT_LOSS: on_accept_loss(k, r); return;
    default: break;
    }
    k->counters.bad_request++;
    refuse(k, r, SHERD_REASON_BAD);
}

static int serve_message(struct sherd_keeper *k)
{
    struct sherd_wire_reader in;
    struct sherd_envelope e, back = envelope_of(k, SHERD_ANSWERS);
    struct sherd_request r;
    int rc;

    if (sherd_wire_open(&in, k->in.views, k->in.frame_count, &e) < 0 || e.type != SHERD_REQUESTS) {
        k->counters.bad_message++;
        return 0;
    }
    sherd_hlc_merge(&k->clock, e.clock, sherd_clock_wall_ms_now());
    back.session = e.session;
    if (sherd_router_begin(&k->reply, &back) < 0) return 0; /* asked again */
    while ((rc = sherd_wire_next_request(&in, &r)) == 0)
        on_request(k, &r);
    if (rc == -EBADMSG) k->counters.bad_message++;
    return k->reply.count > 0 ? send_reply(k) : 0;
}

int sherd_keeper_serve(struct sherd_keeper *k)
{
    for (int i = 0; i < SHERD_KEEPER_TURN_MESSAGES_MAX; i++) {
        int rc = sherd_router_receive(k->socket, &k->in);

        if (rc == -EAGAIN) return 0;
        if (rc == -EBADMSG || rc == -ENOMEM) {
            k->counters.bad_message++;
            continue;
        }
        if (rc == 0) rc = serve_message(k);
        if (rc < 0) return rc;
    }
    return 0;
}
