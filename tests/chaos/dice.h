/* dice.h - draws numbers and sets of hosts from a seed. A set has one bit for each host. */
#ifndef SHERD_TESTS_CHAOS_DICE_H
#define SHERD_TESTS_CHAOS_DICE_H

#include "tests/chaos/cluster.h"

struct dice {
    uint64_t state;
};

static inline uint32_t roll(struct dice *d, uint32_t bound) { return test_below(&d->state, bound); }
static inline uint32_t between(struct dice *d, uint32_t low, uint32_t high)
{
    return low + roll(d, high - low + 1);
}

static inline uint32_t bit(unsigned host) { return 1u << host; }
static inline uint32_t all_nodes(const struct chaos *c) { return bit(c->nodes) - 1; }
static inline uint32_t all_hosts(const struct chaos *c) { return bit(c->hosts) - 1; }
static inline uint32_t all_members(const struct chaos *c)
{
    return (bit(c->members) - 1) << c->hosts;
}

/* Draws `count` of the hosts in `among`, or all of them if there are fewer. */
uint32_t pick_hosts(struct dice *d, uint32_t among, unsigned count);

/* Formats a set as "0,3". The text stays valid for the next three calls. */
const char *show_hosts(uint32_t set);

#endif
