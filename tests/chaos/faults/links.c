#include "tests/chaos/faults/links.h"

#include <stdlib.h>

void links_cut(struct chaos *c, struct fault *x, uint32_t a, uint32_t b)
{
    struct net *n = &c->net;

    x->a = a;
    x->b = b;
    net_cut(n, a, b);
    if (x->both_ways) net_cut(n, b, a);
    net_apply(n);
}

static bool begin_halves(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = allowance->chaos;
    uint32_t side = pick_hosts(d, all_nodes(c), between(d, 1, c->nodes / 2));

    side |= pick_hosts(d, all_hosts(c) & ~all_nodes(c), roll(d, CHAOS_WORKERS + 1));
    *ms = between(d, 200, c->vacate_after_ms / 3);
    if (!allowance_silence(allowance, x, all_nodes(c), ms)) return false;
    x->both_ways = true;
    chaos_say(c, "cut hosts %s from all others for %u ms", show_hosts(side), *ms);
    links_cut(c, x, side, all_hosts(c) & ~side);
    return true;
}

static bool begin_one_way(struct allowance *allowance, struct fault *x, struct dice *d,
                          uint32_t *ms)
{
    struct chaos *c = allowance->chaos;
    uint32_t from = bit(roll(d, c->nodes));
    uint32_t to = roll(d, 2) == 0 ? all_hosts(c) & ~from
                                  : pick_hosts(d, all_nodes(c) & ~from, between(d, 1, 2));

    *ms = between(d, 200, c->vacate_after_ms / 3);
    if (roll(d, 2) == 0) {
        uint32_t other = from;
        from = to;
        to = other;
    }
    if (!allowance_silence(allowance, x, all_nodes(c), ms)) return false;
    chaos_say(c, "nothing gets from %s to %s for %u ms", show_hosts(from), show_hosts(to), *ms);
    links_cut(c, x, from, to);
    return true;
}

static bool begin_link(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms)
{
    struct chaos *c = allowance->chaos;
    uint32_t a = bit(roll(d, c->nodes)), b = pick_hosts(d, all_nodes(c) & ~a, 1);

    *ms = between(d, 200, 8000);
    /* Either of them may be the keeper, or become it, and then does not hear the other. */
    if (!allowance_silence(allowance, x, b, ms)) return false;
    x->both_ways = true;
    chaos_say(c, "cut the link of %s and %s for %u ms", show_hosts(a), show_hosts(b), *ms);
    links_cut(c, x, a, b);
    return true;
}

static bool begin_isolate(struct allowance *allowance, struct fault *x, struct dice *d,
                          uint32_t *ms)
{
    struct chaos *c = allowance->chaos;
    uint32_t node = bit(roll(d, c->nodes));

    *ms = roll(d, 3) == 0 ? between(d, 2000, 12000) : between(d, 200, 2500);
    if (!allowance_silence(allowance, x, node, ms)) return false;
    x->both_ways = true;
    chaos_say(c, "isolate node %s for %u ms", show_hosts(node), *ms);
    links_cut(c, x, node, all_hosts(c) & ~node);
    return true;
}

static bool begin_client_cut(struct chaos *c, struct fault *x, struct dice *d, uint32_t *ms)
{
    uint32_t worker = bit(c->nodes + roll(d, CHAOS_WORKERS));
    uint32_t from = pick_hosts(d, all_nodes(c), between(d, 1, 3));

    *ms = between(d, 200, 6000);
    x->both_ways = roll(d, 3) > 0;
    chaos_say(c, "cut client %s %s nodes %s for %u ms", show_hosts(worker),
              x->both_ways ? "and" : "(one way) from", show_hosts(from), *ms);
    if (roll(d, 2) == 0)
        links_cut(c, x, worker, from);
    else
        links_cut(c, x, from, worker);
    return true;
}

static void set_delays(struct chaos *c, uint32_t hosts, uint32_t nodes, uint32_t us)
{
    for (unsigned i = 0; i < c->hosts; i++)
        for (unsigned j = 0; j < c->nodes; j++)
            if ((hosts & bit(i)) && (nodes & bit(j))) c->proxy.delay_us[i][j] = us;
}

static bool begin_slow(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms)
{
    static const unsigned longest_ms[] = {5, 30, 100, 300};
    struct chaos *c = allowance->chaos;
    uint32_t delay_ms = between(d, 1, longest_ms[roll(d, LEN(longest_ms))]);
    uint32_t jitter_ms = roll(d, delay_ms + 1);

    *ms = between(d, 500, 8000);
    x->b = pick_hosts(d, all_nodes(c), roll(d, 3) == 0 ? c->nodes : between(d, 1, 2));
    x->a = roll(d, 3) == 0 ? pick_hosts(d, all_hosts(c), 2) : all_hosts(c);
    chaos_say(c, "links of hosts %s to nodes %s slow: %u ms + 0 .. %u, for %u ms", show_hosts(x->a),
              show_hosts(x->b), delay_ms, jitter_ms, *ms);
    c->proxy.jitter_us = jitter_ms * 1000;
    set_delays(c, x->a, x->b, delay_ms * 1000);
    return true;
}

bool links_begin(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms)
{
    switch (x->kind) {
    case FAULT_HALVES: return begin_halves(allowance, x, d, ms);
    case FAULT_ONE_WAY: return begin_one_way(allowance, x, d, ms);
    case FAULT_LINK: return begin_link(allowance, x, d, ms);
    case FAULT_ISOLATE: return begin_isolate(allowance, x, d, ms);
    case FAULT_CLIENT_CUT: return begin_client_cut(allowance->chaos, x, d, ms);
    case FAULT_SLOW: return begin_slow(allowance, x, d, ms);
    default: abort();
    }
}

void links_end(struct chaos *c, const struct fault *x)
{
    if (x->kind == FAULT_SLOW) {
        set_delays(c, x->a, x->b, 0);
        return;
    }
    net_mend(&c->net, x->a, x->b);
    if (x->both_ways) net_mend(&c->net, x->b, x->a);
    net_apply(&c->net);
    chaos_say(c, "mended between %s and %s", show_hosts(x->a), show_hosts(x->b));
}
