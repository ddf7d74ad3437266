/* peers_judge.c - who is late, and who is slow, by the round trips of PINGs; who is busy, or
 * waited for. */
#include "client/net/peers.h"

#include "coord/base/strain.h"

enum {
    PEAK_PARTS = 4,  /* what the next round trip takes off the longest */
    SLOW_US = 20000, /* slow is who takes longer, ... */
    SLOW_TIMES = 4,  /* ... and so many times as long as most of the others */
    LOADED_NODES = 3,
    BUSY_LEAD = 30,  /* points by which a busy node is above most of the others */
    BUSY_SLACK = 15, /* points by which both bounds are lower for one that is avoided already */
};

/* Bad news is believed at once, good news slowly, as in Finagle's balancer "Peak EWMA". A greeting
 * says nothing: the node may just be starting. */
static void note_round_trip(struct sherd_peer *p, uint64_t us)
{
    if (p->state != SHERD_PEER_READY) return;
    p->peak_us -= p->peak_us / PEAK_PARTS;
    if (us > p->peak_us) p->peak_us = us < SHERD_LATE_US ? us : SHERD_LATE_US;
}

void sherd_peer_note_pong(struct sherd_peers *ps, struct sherd_peer *p,
                          const struct sherd_ping *answered)
{
    uint64_t took_us = ps->polled_us - answered->polled_us;
    uint64_t real_us = ps->now_us - answered->now_us; /* a pause of the owner cannot shorten this */

    note_round_trip(p, took_us);
    /* A longer one is such a pause, and may be the only sample of a new session. */
    if (real_us < SHERD_LATE_US && (p->least_us == 0 || real_us < p->least_us))
        p->least_us = real_us;
    if (took_us <= ps->straggler_us) p->straggling = false;
    if (p->overdue && took_us > SLOW_US) ps->tick_us = 0; /* judged before it is asked again */
    p->overdue = false;
}

static bool is_ready_node(const struct sherd_peer *p)
{
    return p->state == SHERD_PEER_READY && p->node != SHERD_KEEPER && p->node != SHERD_NO_PEER_NODE;
}

/* When all nodes have much to do, none of them is slow. */
static bool is_slow(const struct sherd_peers *ps, const struct sherd_peer *p)
{
    size_t others = 0, faster = 0;

    if (p->peak_us <= SLOW_US) return false;
    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *other = ps->list[i];
        if (other == p || !is_ready_node(other)) continue;
        others++;
        faster += other->peak_us * SLOW_TIMES < p->peak_us;
    }
    return faster * 2 > others;
}

/* Likewise, reads gain nothing by turning from one busy node to others. */
static bool is_busy(const struct sherd_peers *ps, const struct sherd_peer *p)
{
    int percent = p->busy_percent + (p->is_busy ? BUSY_SLACK : 0);
    size_t others = 0, calmer = 0;

    if (percent < SHERD_BUSY_PERCENT) return false;
    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *other = ps->list[i];
        if (other == p || !is_ready_node(other)) continue;
        others++;
        calmer += other->busy_percent + BUSY_LEAD <= percent;
    }
    return calmer * 2 > others;
}

static void note_wait(const struct sherd_peers *ps, struct sherd_peer *p)
{
    const struct sherd_ping *oldest = &p->pings[p->ping_first];
    uint64_t waited_us = p->ping_count > 0 ? ps->polled_us - oldest->polled_us : 0;
    bool is_heard = ps->polled_us - p->heard_us < SHERD_LATE_US;

    /* Who still answers what came before has a long queue, but is there: it has twice as long. */
    p->late = waited_us > (is_heard ? 2 * SHERD_LATE_US : SHERD_LATE_US);
    if (waited_us > p->peak_us) note_round_trip(p, waited_us);
}

void sherd_peers_judge(struct sherd_peers *ps)
{
    /* All waits first: else, when all nodes stall, the first are compared with how quick the last
     * were before. */
    for (size_t i = 0; i < ps->count; i++)
        note_wait(ps, ps->list[i]);
    for (size_t i = 0; i < ps->count; i++) {
        ps->list[i]->slow = is_slow(ps, ps->list[i]);
        ps->list[i]->is_busy = is_busy(ps, ps->list[i]);
    }
}

static bool is_reachable_node(const struct sherd_peer *p)
{
    return p->node != SHERD_KEEPER && p->node != SHERD_NO_PEER_NODE &&
           sherd_peer_is_reachable(p, true);
}

bool sherd_peers_are_holding(const struct sherd_peers *ps)
{
    for (size_t i = 0; i < ps->count; i++)
        if (!ps->list[i]->late && sherd_outbox_is_holding(&ps->list[i]->outbox)) return true;
    return false;
}

bool sherd_peers_are_greeting(const struct sherd_peers *ps)
{
    for (size_t i = 0; i < ps->count; i++)
        if (ps->list[i]->node != SHERD_NO_PEER_NODE && ps->list[i]->node != SHERD_KEEPER &&
            !ps->list[i]->tried)
            return true;
    return false;
}

bool sherd_peers_are_loaded(const struct sherd_peers *ps)
{
    size_t nodes = 0, loaded = 0;

    for (size_t i = 0; i < ps->count; i++) {
        const struct sherd_peer *p = ps->list[i];
        if (!is_reachable_node(p)) continue;
        nodes++;
        loaded += p->queued_count > 0 || p->wave.last_id != 0;
    }
    return loaded >= LOADED_NODES || (loaded > 0 && loaded == nodes);
}
