#include "client/engine/cluster/timekeeper.h"

#include <bsd/stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "coord/base/client_id.h"

/* How much longer than for other greetings a client waits for a second node's clock. */
enum { SECOND_OPINION_US = 800000 };

static bool is_node(const struct sherd_peer *p)
{
    return p->node != SHERD_KEEPER && p->node != SHERD_NO_PEER_NODE;
}

static bool can_vote(const struct sherd_timekeeper *t, const struct sherd_peer *p)
{
    return is_node(p) && p->clock.read_us != 0 &&
           sherd_identity_is_reachable(t->identity, (uint16_t)p->node);
}

/* The seed that gave the map may be the only server in reach, under a name that the map lacks. */
static void begin_with_a_seed(struct sherd_timekeeper *t)
{
    for (size_t i = 0; t->current->map && i < t->peers->count && !t->time.is_known; i++) {
        const struct sherd_peer *p = t->peers->list[i];
        struct sherd_node_clock clock = p->clock;

        if (clock.read_us != 0 && p->cluster == t->current->map->cluster)
            sherd_cluster_time_update(&t->time, &clock, 1, 0);
    }
}

void sherd_timekeeper_update(struct sherd_timekeeper *t)
{
    struct sherd_node_clock clocks[SHERD_NODES_MAX];
    size_t count = 0, absent = 0;

    t->peers->are_clocks_stale = false;
    for (size_t i = 0; i < t->peers->count && count < SHERD_NODES_MAX; i++) {
        const struct sherd_peer *p = t->peers->list[i];

        if (can_vote(t, p))
            clocks[count++] = p->clock;
        else if (is_node(p) && p->clock.read_us != 0 && !sherd_identity_is_foreign(t->identity, p))
            absent++;
    }
    sherd_cluster_time_update(&t->time, clocks, count, absent);
    begin_with_a_seed(t);
    t->peers->wall_ms = sherd_cluster_time_ms(&t->time, t->peers->now_us);
    /* What came before the time was known, or before it stepped ahead, could not be merged. */
    for (size_t i = 0; i < t->peers->count; i++)
        sherd_hlc_merge(&t->clock, t->peers->list[i]->last_clock, t->peers->wall_ms);
}

/* One node's clock has stepped, and the others have yet to say whether theirs did too. */
static bool is_step_in_doubt(const struct sherd_timekeeper *t)
{
    if (t->peers->stepped_us == 0 || t->peers->now_us >= t->peers->stepped_us + SHERD_GREET_US)
        return false;
    for (size_t i = 0; i < t->peers->count; i++) {
        const struct sherd_peer *p = t->peers->list[i];

        if (can_vote(t, p) && p->clock.read_us < t->peers->stepped_us) return true;
    }
    return false;
}

bool sherd_timekeeper_has_doubts(const struct sherd_timekeeper *t)
{
    if (!t->time.is_confirmed && sherd_connector_is_greeting(t->connector, SECOND_OPINION_US))
        return true;
    return is_step_in_doubt(t);
}

uint64_t sherd_timekeeper_now_ms(const struct sherd_timekeeper *t)
{
    return sherd_cluster_time_ms(&t->time, sherd_clock_now_us());
}

void sherd_timekeeper_renew(struct sherd_timekeeper *t)
{
    uint64_t random;

    arc4random_buf(&random, sizeof(random));
    t->client = sherd_client_id_make(t->has_key ? t->public_key : NULL, random);
    t->clock = (struct sherd_hlc){0};
}

struct sherd_ballot sherd_timekeeper_new_ballot(struct sherd_timekeeper *t)
{
    uint64_t clock = sherd_hlc_next(&t->clock, sherd_timekeeper_now_ms(t));

    return (struct sherd_ballot){.clock = clock, .client = t->client};
}

uint64_t sherd_timekeeper_clock_in(const struct sherd_timekeeper *t, uint64_t ms)
{
    uint64_t time_ms = sherd_timekeeper_now_ms(t), last_ms = sherd_clock_wall_ms(t->clock.last);

    return (MAX(last_ms, time_ms) + ms) << 16;
}
