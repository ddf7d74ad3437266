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

void sherd_turn_answer_sightings(const struct sherd_turn *t, const struct sherd_conf *conf,
                                 uint64_t own)
{
    struct sherd_sightings *s = &t->signals->sightings;
    const struct sherd_map *map = sherd_engine_map(t->engine);
    int count = map ? map->node_count : (int)conf->node_count;

    for (int node = 0; node < count; node++) {
        const char *endpoint = map ? map->nodes[node].endpoint : conf->nodes[node].endpoint;
        uint64_t sought = atomic_exchange(&s->sought[node], 0);

        if (sought == 0) continue;
        atomic_store(&s->seen[node],
                     node == conf->self ? own : sherd_engine_life_at(t->engine, endpoint, sought));
    }
}
