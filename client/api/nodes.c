/* nodes.c - questions to nodes, or to the keeper: what tools ask for. */
#include "client/api/nodes.h"

#include <bsd/string.h>
#include <ctype.h>
#include <errno.h>
#include <sherd/nodes.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/engine/engine.h"
#include "coord/map/stand_in.h"
#include "coord/map/survivors.h"

enum { STRANGER_US = 100000 }; /* between two requests that reach a wrong keeper */

static bool is_change(const struct sherd_question *q)
{
    return q->kind == SHERD_NAMESPACE || q->kind == SHERD_ACCEPT_LOSS ||
           q->kind == SHERD_CONFIGURE || q->kind == SHERD_MIGRATE || q->kind == SHERD_REBALANCE ||
           q->kind == SHERD_NODE || q->kind == SHERD_POOL;
}

/* A keeper that fails has a successor, which is asked if the request does no harm twice. */
static void note_no_answer(struct sherd_question *q)
{
    q->was_lost = true;
    if (is_change(q)) q->outcome = SHERD_UNCERTAIN;
    if (q->node == SHERD_KEEPER && q->kind != SHERD_NAMESPACE)
        q->is_sent = false;
    else
        q->done = true;
}

static void on_call_done(void *context, const struct sherd_answer *a)
{
    struct sherd_question *q = context;

    if (!a) {
        note_no_answer(q);
        return;
    }
    /* The node had forgotten this client, which was idle, and did nothing: it is asked again. */
    if (a->kind == SHERD_STALE && a->reason == SHERD_REASON_SESSION) {
        q->is_sent = false;
        return;
    }
    /* The keeper has a map that this client does not know yet: it is asked again, for that one. */
    if (a->kind == SHERD_STALE && a->reason == SHERD_REASON_EPOCH && is_change(q) &&
        !q->is_pinned) {
        q->for_map = a->map_version;
        q->is_sent = false;
        return;
    }
    /* That was the keeper of another cluster, so the engine goes on looking for ours. */
    if (a->kind == SHERD_NACK && a->reason == SHERD_REASON_STRANGER && q->node == SHERD_KEEPER) {
        q->again_us = sherd_clock_now_us() + STRANGER_US;
        q->is_sent = false;
        return;
    }
    q->done = true;
    /* A refusal says nothing of an earlier attempt. */
    if (a->kind != q->want && q->outcome == SHERD_UNCERTAIN) return;
    q->outcome = a->kind == q->want ? SHERD_OK : SHERD_DENIED;
    q->reason = a->reason;
    q->map_version = a->map_version;
    if (q->outcome != SHERD_OK || (q->want != SHERD_STATS_ARE && q->want != SHERD_RESULT)) return;
    q->text = malloc(a->body.size + 1);
    if (!q->text) {
        q->outcome = SHERD_NO_MEMORY;
        return;
    }
    if (a->body.size != 0) memcpy(q->text, a->body.data, a->body.size);
    q->text[a->body.size] = '\0';
    q->text_size = a->body.size;
}

/* A change names its cluster and map, so it waits for a map. */
static int send_one(struct sherd_client *c, struct sherd_question *q, uint64_t end_us)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));
    struct sherd_request r = {.kind = q->kind, .body = q->body, .shard_frame = -1};

    if (sherd_clock_now_us() < q->again_us) return -ENOTCONN;
    if (map && q->node == SHERD_KEEPER) r.since = map->cluster;
    if (is_change(q)) {
        if (!map) return -ENOTCONN;
        r.epoch = (uint32_t)(q->for_map != 0 ? q->for_map : map->version);
        q->map_version = r.epoch;
    }
    return sherd_engine_call(sherd_client_engine(c), q->node, &r, sherd_clock_ms_until(end_us),
                             on_call_done, q);
}

static bool is_incompatible(const struct sherd_engine *e, const struct sherd_question *q)
{
    return sherd_engine_node_refusal(e, q->node) == SHERD_INCOMPATIBLE;
}

/* Ends a question that could not be sent, if that is due to a refusal. */
static bool end_if_refused(const struct sherd_engine *e, struct sherd_question *q)
{
    enum sherd_outcome refusal = sherd_engine_node_refusal(e, q->node);

    if (refusal == SHERD_OK) refusal = sherd_engine_refusal(e);
    if (refusal == SHERD_OK) return false;
    q->done = true;
    if (q->outcome == SHERD_UNCERTAIN) return true;
    q->outcome = refusal;
    if (refusal == SHERD_DENIED) q->reason = SHERD_REASON_DENIED;
    return true;
}

/* Sends those whose node is connected by now; each has what is left of the time for its answer.
 * Returns how many are left, or negative errno. */
static int send_unsent(struct sherd_client *c, struct sherd_question *list, size_t count,
                       uint64_t end_us)
{
    int left = 0;

    if (sherd_clock_now_us() >= end_us) return 0;
    for (struct sherd_question *q = list; q < list + count; q++) {
        int rc;

        if (!q->is_sent && sherd_member_is_removed(c, q->node)) {
            q->outcome = SHERD_NOT_FOUND;
            q->is_sent = q->done = true;
        }
        if (q->is_sent) continue;
        /* A keeper of another release stays connected, and fails each call at once. */
        rc = is_incompatible(sherd_client_engine(c), q) ? -ENOTCONN : send_one(c, q, end_us);
        if (rc < 0 && rc != -ENOTCONN) return rc;
        q->is_sent = rc == 0 || end_if_refused(sherd_client_engine(c), q);
        left += !q->is_sent;
    }
    return left;
}

static bool is_any_under_way(const struct sherd_question *list, size_t count)
{
    for (const struct sherd_question *q = list; q < list + count; q++)
        if (q->is_sent && !q->done) return true;
    return false;
}

/* The keeper's version shows only once something was sent to it. It has done nothing with that. */
static void note_incompatible(const struct sherd_engine *e, struct sherd_question *list,
                              size_t count)
{
    for (struct sherd_question *q = list; q < list + count; q++)
        if (q->outcome != SHERD_OK && is_incompatible(e, q)) q->outcome = SHERD_INCOMPATIBLE;
}

int sherd_nodes_ask_until(struct sherd_client *c, struct sherd_question *list, size_t count,
                          uint64_t end_us)
{
    int rc = sherd_engine_check_poll(sherd_client_engine(c));

    if (rc == 0)
        rc = sherd_engine_poll(sherd_client_engine(c),
                               0); /* connections may have ended in a pause */
    if (rc < 0) return rc;
    for (size_t i = 0; i < count; i++)
        list[i].outcome = SHERD_NO_QUORUM;
    while (rc >= 0) {
        rc = send_unsent(c, list, count, end_us);
        if (rc == 0 && !is_any_under_way(list, count)) {
            note_incompatible(sherd_client_engine(c), list, count);
            return 0;
        }
        if (rc >= 0) rc = sherd_engine_poll(sherd_client_engine(c), rc > 0 ? SHERD_POLL_MS : -1);
    }
    for (size_t i = 0; i < count; i++)
        sherd_engine_cancel(sherd_client_engine(c), &list[i]);
    return rc;
}

int sherd_nodes_ask(struct sherd_client *c, struct sherd_question *list, size_t count)
{
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);

    return sherd_nodes_ask_until(c, list, count, end_us);
}

/* A PONG names the map that its node follows. */
int sherd_nodes_await_map(struct sherd_client *c, uint64_t end_us)
{
    struct sherd_engine *e = sherd_client_engine(c);
    uint64_t version = sherd_engine_map(e)->version;
    uint16_t node_count = sherd_engine_map(e)->node_count;
    struct sherd_question *pings = calloc(node_count, sizeof(*pings));
    size_t count = 0;
    int rc = 0;

    if (!pings) return -ENOMEM;
    for (; count < node_count; count++)
        pings[count].node = (uint16_t)count;
    while (rc >= 0 && count > 0 && sherd_clock_now_us() < end_us) {
        size_t behind = 0;

        for (size_t i = 0; i < count; i++)
            if (pings[i].map_version < version && sherd_engine_is_reachable(e, pings[i].node))
                pings[behind++] = (struct sherd_question){
                    .node = pings[i].node, .kind = SHERD_PING, .want = SHERD_PONG};
        count = behind;
        if (count > 0) rc = sherd_engine_poll(e, SHERD_POLL_MS);
        if (rc >= 0) rc = sherd_nodes_ask_until(c, pings, count, end_us);
    }
    free(pings);
    return rc;
}

static struct sherd_question stats_of(uint16_t node)
{
    return (struct sherd_question){.node = node, .kind = SHERD_STATS, .want = SHERD_STATS_ARE};
}

int sherd_node_stats(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome,
                     char **json)
{
    struct sherd_question w = stats_of(node);
    int rc = sherd_nodes_ask(c, &w, 1);

    *json = w.text;
    *outcome = w.outcome;
    return rc;
}

int sherd_node_stats_all(struct sherd_client *c, struct sherd_node_report *reports, size_t count)
{
    struct sherd_question *list = calloc(count + 1, sizeof(*list)); /* never 0 bytes */
    int rc;

    if (!list) return -ENOMEM;
    for (size_t i = 0; i < count; i++)
        list[i] = stats_of(reports[i].node);
    rc = sherd_nodes_ask(c, list, count);
    for (size_t i = 0; i < count; i++) {
        if (rc < 0) {
            free(list[i].text);
            continue;
        }
        reports[i].outcome = list[i].outcome;
        reports[i].json = list[i].text;
    }
    free(list);
    return rc;
}

int sherd_node_recover(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome)
{
    struct sherd_question w = {.node = node, .kind = SHERD_RECOVER, .want = SHERD_ACK};
    int rc = sherd_nodes_ask(c, &w, 1);

    *outcome = w.outcome;
    return rc;
}

int sherd_accept_loss(struct sherd_client *c, enum sherd_outcome *outcome)
{
    struct sherd_question w = {.node = SHERD_KEEPER, .kind = SHERD_ACCEPT_LOSS, .want = SHERD_ACK};
    int rc = sherd_nodes_ask(c, &w, 1);

    *outcome = w.outcome;
    return rc;
}

_Static_assert(sizeof(struct sherd_node_info) == SHERD_ENDPOINT_BYTES_MAX + SHERD_ZONE_BYTES_MAX,
               "it holds what a map does");

bool sherd_node_describe(const struct sherd_client *c, uint16_t node, struct sherd_node_info *out)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));
    const char *endpoint = map ? NULL : sherd_engine_seed(sherd_client_engine(c), node);

    if (map && node < map->node_count) endpoint = map->nodes[node].endpoint;
    if (!endpoint) return false;
    strlcpy(out->endpoint, endpoint, sizeof(out->endpoint));
    strlcpy(out->zone, map ? map->nodes[node].zone : "", sizeof(out->zone));
    return true;
}

/* A node that came back empty answers, but the map may still name its earlier incarnation. */
static bool has_its_shards(const struct sherd_engine *e, const struct sherd_partition *p,
                           uint8_t slot)
{
    uint64_t incarnation;

    return sherd_engine_incarnation_of(e, p->node[slot], &incarnation) &&
           sherd_map_is_same_life(sherd_engine_map(e), p->node[slot], p->incarnation[slot],
                                  incarnation);
}

struct sherd_outage sherd_cluster_outage(const struct sherd_client *c, const bool *is_serving,
                                         size_t count)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));
    struct sherd_outage outage = {0};

    for (uint16_t i = 0; map && i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        const struct sherd_namespace *ns = sherd_namespaces_of_partition(&map->namespaces, i);
        uint32_t serving = 0;

        if (!ns || p->lost) continue;
        for (uint32_t rest = sherd_partition_survivors(p); rest != 0; rest &= rest - 1) {
            uint8_t slot = sherd_slots_first(rest);
            uint16_t node = p->node[slot];

            if (node < count ? is_serving[node]
                             : sherd_engine_is_reachable(sherd_client_engine(c), node))
                serving |= has_its_shards(sherd_client_engine(c), p, slot) ? sherd_slot(slot) : 0;
        }

        uint8_t voters = sherd_slots_count(serving & p->voters);

        if (voters < sherd_partition_quorum(p).q || voters < sherd_namespace_min_shards(ns))
            outage.unwritable++;
        if (!sherd_partition_is_readable(p, serving)) outage.unreadable++;
    }
    return outage;
}

bool sherd_nodes_are_mostly_foreign(const struct sherd_client *c)
{
    const struct sherd_engine *e = sherd_client_engine(c);
    unsigned own = 0, foreign = 0;

    for (uint16_t node = 0; node < sherd_engine_map(e)->node_count; node++) {
        if (sherd_engine_is_of_other_cluster(e, node))
            foreign++;
        else
            own += sherd_engine_is_reachable(e, node);
    }
    return foreign > own;
}

/* Returns what follows the id, or NULL. */
static const char *take_id(const char *text, unsigned long *out)
{
    static const char spaces[] = " \t\r\n";
    char *end = NULL;

    text += strspn(text, spaces);
    if (!isdigit((unsigned char)*text)) return NULL;
    *out = strtoul(text, &end, 10);
    return *out < SHERD_NODES_MAX ? end + strspn(end, spaces) : NULL;
}

bool sherd_nodes_parse(const char *text, bool *out)
{
    do {
        unsigned long first = 0, last;

        text = take_id(text, &first);
        last = first;
        if (text && *text == '-') text = take_id(text + 1, &last);
        if (!text || last < first || (*text != ',' && *text != '\0')) return false;
        while (first <= last)
            out[first++] = true;
    } while (*text++ == ',');
    return true;
}
