#include "server/keeper/peers.h"

#include <errno.h>

#include "client/base/clock.h"

struct sherd_envelope sherd_keeper_peers_envelope(struct sherd_keeper_peers *p, uint8_t type)
{
    uint64_t wall_ms = sherd_clock_wall_ms_now();

    if (sherd_hlc_is_stranded(&p->clock, wall_ms)) p->clock = (struct sherd_hlc){0};
    return (struct sherd_envelope){
        .type = type,
        .map_version = p->authority->membership.map->version,
        .clock = sherd_hlc_next(&p->clock, wall_ms),
    };
}

static void forget_peer(struct sherd_keeper_peer *peer)
{
    if (peer->known) zmq_msg_close(&peer->identity);
    peer->known = false;
}

void sherd_keeper_peers_forget(struct sherd_keeper_peers *p)
{
    for (size_t i = 0; i < SHERD_NODES_MAX; i++)
        forget_peer(&p->of[i]);
}

void sherd_keeper_peers_fini(struct sherd_keeper_peers *p)
{
    sherd_keeper_peers_forget(p);
    sherd_router_reply_fini(&p->push);
}

void sherd_keeper_peers_remember(struct sherd_keeper_peers *p, const struct sherd_report *r,
                                 struct sherd_router_message *in)
{
    struct sherd_keeper_peer *peer = &p->of[r->node];

    forget_peer(peer);
    zmq_msg_init(&peer->identity);
    peer->known = zmq_msg_copy(&peer->identity, &in->identity) == 0;
    peer->connection = sherd_router_connection(in);
    peer->map_version = r->map_version;
    peer->live = r->live;
    peer->lease_term = r->lease_term;
}

bool sherd_keeper_peers_is_candidate(const struct sherd_keeper_peers *p, uint16_t node)
{
    const struct sherd_keeper_authority *a = p->authority;

    return p->of[node].lease_term == a->office->term &&
           sherd_member_is_alive(&a->membership.members[node], a->now_ms);
}

/* Sends what the node lacks. `asks`: LIVE in any case; a node that knows it already reports at
 * once. */
static void push(struct sherd_keeper_peers *p, uint16_t node, bool asks)
{
    struct sherd_keeper_peer *peer = &p->of[node];
    struct sherd_envelope e = sherd_keeper_peers_envelope(p, SHERD_REQUESTS);
    struct sherd_request seal = {.kind = SHERD_SEAL, .shard_frame = -1};
    struct sherd_request live = {
        .kind = SHERD_LIVE, .since = p->authority->live, .shard_frame = -1};
    bool lacks_map = peer->map_version < p->authority->membership.map->version;
    bool lacks_any = lacks_map || peer->live < p->authority->live;
    int rc;

    if (p->authority->membership.members[node].incarnation == 0) return; /* removed, or new */
    if (!peer->known || !p->authority->bytes || (!asks && !lacks_any)) return;
    /* It may yet turn out to be another cluster's, which an empty node would keep for good. */
    if (p->authority->membership.config.provisional && p->authority->now_ms < p->authority->hold_ms)
        return;
    e.incarnation = p->authority->membership.members[node].incarnation;
    seal.body = (struct sherd_bytes){p->authority->bytes, p->authority->size};
    rc = sherd_router_begin(&p->push, &e);
    if (rc == 0 && lacks_map) rc = sherd_router_add_request(&p->push, &seal);
    if (rc == 0 && (asks || peer->live < p->authority->live))
        rc = sherd_router_add_request(&p->push, &live);
    if (rc == 0 && !sherd_unread_add(p->unread, peer->connection, &p->push)) rc = -EAGAIN;
    if (rc == 0) rc = sherd_router_send(p->socket, &peer->identity, &p->push);
    if (rc < 0) p->counters->messages_dropped++;
    if (rc == -EHOSTUNREACH) forget_peer(peer);
}

void sherd_keeper_peers_push(struct sherd_keeper_peers *p, uint16_t node) { push(p, node, false); }

void sherd_keeper_peers_push_all(struct sherd_keeper_peers *p)
{
    for (uint16_t i = 0; i < p->authority->membership.map->node_count; i++)
        push(p, i, false);
}

void sherd_keeper_peers_ask_all(struct sherd_keeper_peers *p)
{
    for (uint16_t i = 0; i < p->authority->membership.map->node_count; i++)
        push(p, i, true);
}

/* The next map waits for a word of each node that seems to be there: that need not wait until the
 * node would give it anyway. */
void sherd_keeper_peers_ask_if_due(struct sherd_keeper_peers *p)
{
    uint64_t due_ms = p->authority->membership.due_ms;

    if (due_ms != 0 && due_ms != p->asked_due_ms && p->authority->live != 0)
        sherd_keeper_peers_ask_all(p);
    p->asked_due_ms = due_ms;
}
