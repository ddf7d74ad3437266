#include "server/recovery/turn.h"

unsigned sherd_turn_count_heard(const struct sherd_turn *t, const struct sherd_partition *p,
                                uint32_t slots)
{
    unsigned count = 0;

    for (uint32_t rest = slots; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];

        count += node == t->self || sherd_engine_is_reachable(t->engine, node);
    }
    return count;
}

bool sherd_turn_hears(const struct sherd_turn *t, const struct sherd_partition *p, uint32_t slots)
{
    return sherd_turn_count_heard(t, p, slots) == sherd_slots_count(slots);
}
