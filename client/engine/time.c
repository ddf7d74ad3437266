/* time.c - the engine's time, which is the cluster's (coord/base/cluster_time.h), and the ballots
 * that are drawn from it. */
#include <bsd/stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/engine_parts.h"

/* How much longer than for other greetings a client waits for a second node's clock. */
enum { SECOND_OPINION_US = 800000 };

static bool is_node(const struct sherd_peer *p)
{
    return p->node != SHERD_KEEPER && p->node != SHERD_NO_PEER_NODE;
}

static bool can_vote(const struct sherd_engine *e, const struct sherd_peer *p)
{
    return is_node(p) && p->clock.read_us != 0 && sherd_engine_is_reachable(e, (uint16_t)p->node);
}

/* The seed that gave the map may be the only server in reach, under a name that the map lacks. */
static void begin_with_a_seed(struct sherd_engine *e)
{
    for (size_t i = 0; e->map && i < e->peers.count && !e->time.is_known; i++) {
        const struct sherd_peer *p = e->peers.list[i];
        struct sherd_node_clock clock = p->clock;

        if (clock.read_us != 0 && p->cluster == e->map->map->cluster)
            sherd_cluster_time_update(&e->time, &clock, 1, 0);
    }
}

void sherd_engine_update_time(struct sherd_engine *e)
{
    struct sherd_node_clock clocks[SHERD_NODES_MAX];
    size_t count = 0, absent = 0;

    e->peers.are_clocks_stale = false;
    for (size_t i = 0; i < e->peers.count && count < SHERD_NODES_MAX; i++) {
        const struct sherd_peer *p = e->peers.list[i];

        if (can_vote(e, p))
            clocks[count++] = p->clock;
        else if (is_node(p) && p->clock.read_us != 0 && !sherd_engine_is_foreign(e, p))
            absent++;
    }
    sherd_cluster_time_update(&e->time, clocks, count, absent);
    begin_with_a_seed(e);
    e->wall_ms = e->peers.wall_ms = sherd_cluster_time_ms(&e->time, e->now_us);
    /* What came before the time was known, or before it stepped ahead, could not be merged. */
    for (size_t i = 0; i < e->peers.count; i++)
        sherd_hlc_merge(&e->clock, e->peers.list[i]->last_clock, e->wall_ms);
}

/* One node's clock has stepped, and the others have yet to say whether theirs did too. */
static bool is_step_in_doubt(const struct sherd_engine *e)
{
    if (e->peers.stepped_us == 0 || e->now_us >= e->peers.stepped_us + SHERD_GREET_US) return false;
    for (size_t i = 0; i < e->peers.count; i++) {
        const struct sherd_peer *p = e->peers.list[i];

        if (can_vote(e, p) && p->clock.read_us < e->peers.stepped_us) return true;
    }
    return false;
}

bool sherd_engine_doubts_time(const struct sherd_engine *e)
{
    if (!e->time.is_confirmed && e->now_us < e->greet_until_us + SECOND_OPINION_US &&
        sherd_peers_are_greeting(&e->peers))
        return true;
    return is_step_in_doubt(e);
}

uint64_t sherd_engine_time_ms(const struct sherd_engine *e)
{
    return sherd_cluster_time_ms(&e->time, sherd_clock_now_us());
}

bool sherd_engine_clock_offset(const struct sherd_engine *e, int64_t *out)
{
    *out = e->time.offset_us / 1000;
    return e->time.is_known;
}

int sherd_engine_await_time(struct sherd_engine *e, uint32_t timeout_ms)
{
    uint64_t begun_us = sherd_clock_now_us(), timeout_us = timeout_ms * UINT64_C(1000);
    int rc = 0;

    while (rc >= 0 && (!e->time.is_known || sherd_engine_doubts_time(e)) &&
           sherd_clock_now_us() - begun_us < (e->time.is_known ? timeout_us / 2 : timeout_us))
        rc = sherd_engine_poll(e, 1);
    return MIN(rc, 0);
}

void sherd_engine_renew_if_due(struct sherd_engine *e)
{
    if (!sherd_engine_must_renew(e) || e->active_runs > 0) return;
    arc4random_buf(&e->client, sizeof(e->client));
    e->clock = (struct sherd_hlc){0};
}

uint64_t sherd_engine_client(const struct sherd_engine *e) { return e->client; }

void sherd_engine_pin(struct sherd_engine *e, uint64_t end_us)
{
    end_us = MIN(end_us, sherd_clock_now_us() + e->timeout_ms * UINT64_C(1000));
    /* An error of polling comes up again in the caller's first operation. */
    if (!e->is_polling && sherd_engine_catch_up(e, sherd_clock_ms_until(end_us)) == 0)
        (void)sherd_engine_await_time(e, sherd_clock_ms_until(end_us));
    while (!e->is_polling && sherd_hlc_is_stranded(&e->clock, sherd_engine_time_ms(e))) {
        bool may_help = sherd_engine_is_busy(e) || e->pins == 0;

        if (!may_help || sherd_clock_now_us() >= end_us || sherd_engine_poll(e, 1) < 0) break;
    }
    e->pins++;
}

void sherd_engine_unpin(struct sherd_engine *e) { e->pins--; }

struct sherd_ballot sherd_engine_new_transaction_id(struct sherd_engine *e)
{
    uint64_t clock = sherd_hlc_next(&e->clock, sherd_engine_time_ms(e));

    return (struct sherd_ballot){.clock = clock, .client = e->client};
}

uint64_t sherd_engine_clock_in(const struct sherd_engine *e, uint64_t ms)
{
    uint64_t time_ms = sherd_engine_time_ms(e), last_ms = sherd_clock_wall_ms(e->clock.last);

    return (MAX(last_ms, time_ms) + ms) << 16;
}
