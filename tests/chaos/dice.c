#include "tests/chaos/dice.h"

uint32_t pick_hosts(struct dice *d, uint32_t among, unsigned count)
{
    uint32_t set = 0;

    while (count > 0 && among != 0) {
        unsigned skip = roll(d, (uint32_t)__builtin_popcount(among));
        uint32_t rest = among, one;
        for (; skip > 0; skip--)
            rest &= rest - 1;
        one = rest & -rest;
        set |= one;
        among &= ~one;
        count--;
    }
    return set;
}

const char *show_hosts(uint32_t set)
{
    static char rooms[4][3 * CLUSTER_NODES_MAX + 1];
    static unsigned next;

    return cluster_set_text(set, rooms[next++ % LEN(rooms)]);
}
