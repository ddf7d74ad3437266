#include "client/engine/cluster/seeds.h"

#include <sys/param.h>

#include "client/engine/cluster/connector.h"

static bool is_seed(const struct sherd_peer *p) { return p->node == SHERD_NO_PEER_NODE; }

struct votes {
    unsigned seeds, ayes, noes, silent;
};

static bool has_abstained(const struct sherd_peer *p)
{
    return p->state == SHERD_PEER_DOWN ? p->tried : p->lacks_map;
}

static struct votes count_votes(const struct sherd_seeds *s, uint64_t cluster)
{
    struct votes v = {0};

    for (size_t i = 0; i < s->peers->count; i++) {
        const struct sherd_peer *p = s->peers->list[i];

        if (!is_seed(p)) continue;
        v.seeds++;
        if (p->vote == 0)
            v.silent += !has_abstained(p);
        else if (p->vote == cluster)
            v.ayes++;
        else
            v.noes++;
    }
    return v;
}

static uint64_t any_vote(const struct sherd_seeds *s)
{
    for (size_t i = 0; i < s->peers->count; i++)
        if (s->peers->list[i]->vote != 0) return s->peers->list[i]->vote;
    return 0;
}

/* Who was away when it was tried last may be back as well: a name server, for one, returns for all.
 */
static void open_vote(struct sherd_seeds *s)
{
    s->until_us = MAX(s->until_us, s->peers->polled_us + SHERD_GREET_US);
    for (size_t i = 0; i < s->peers->count; i++) {
        struct sherd_peer *p = s->peers->list[i];

        if (!is_seed(p) || p->state != SHERD_PEER_DOWN) continue;
        p->tried = false;
        p->link->paused_until_us = 0;
    }
}

void sherd_seeds_note_cluster(struct sherd_seeds *s, struct sherd_peer *p, uint64_t cluster)
{
    if (!s->current->map && cluster != 0 && any_vote(s) == 0) open_vote(s);
    p->cluster = p->vote = cluster;
}

static bool is_time_up(const struct sherd_seeds *s, bool can_wait)
{
    return s->peers->polled_us >= s->until_us || !can_wait;
}

bool sherd_seeds_agree(const struct sherd_seeds *s, const struct sherd_peer *with, bool can_wait)
{
    struct votes v = count_votes(s, with->vote);

    if (!is_seed(with)) return true;                             /* a server's own store */
    if (s->is_server) return v.ayes > 1 && 2 * v.ayes > v.seeds; /* or its keeper tells it */
    return v.ayes > v.noes + (is_time_up(s, can_wait) ? 0 : v.silent);
}

/* Seeds that refuse, have no map, or stay silent decide too, and show no map with it. */
void sherd_seeds_recount(struct sherd_seeds *s, bool can_wait)
{
    if (s->peers->now_us - s->current->asked_us < SHERD_MAP_AGAIN_US) return;
    if (s->until_us != 0 && is_time_up(s, can_wait))
        for (size_t i = 0; i < s->peers->count; i++)
            s->peers->list[i]->tried = true; /* else the first operation waits for them again */
    for (size_t i = 0; i < s->peers->count; i++) {
        struct sherd_peer *p = s->peers->list[i];

        if (p->vote != 0 && sherd_seeds_agree(s, p, can_wait) &&
            sherd_current_map_ask_peer(s->current, p))
            return;
    }
}

static bool is_tied(const struct sherd_seeds *s)
{
    uint64_t cluster = any_vote(s);

    return cluster != 0 && count_votes(s, cluster).noes > 0;
}

/* A name may have been set right meanwhile. Until a seed has answered again its old vote stands:
 * else the quickest would win. */
void sherd_seeds_break_tie(struct sherd_seeds *s)
{
    if (!is_tied(s)) return;
    for (size_t i = 0; i < s->peers->count; i++) {
        struct sherd_peer *p = s->peers->list[i];

        if (is_seed(p) && p->cluster != 0) sherd_peer_give_up(s->peers, p);
    }
}

bool sherd_seeds_are_voting(const struct sherd_seeds *s)
{
    return !s->current->map && s->peers->polled_us < s->until_us;
}
