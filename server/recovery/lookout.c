#include "server/recovery/lookout.h"

void sherd_lookout_turn(struct sherd_sightings *s, const struct sherd_conf *conf,
                        struct sherd_engine *engine, uint64_t own)
{
    for (int node = 0; node < (int)conf->node_count; node++) {
        const char *endpoint = conf->nodes[node].endpoint;
        uint64_t sought = atomic_exchange(&s->sought[node], 0);

        if (sought == 0) continue;
        atomic_store(&s->seen[node],
                     node == conf->self ? own : sherd_engine_life_at(engine, endpoint, sought));
    }
}
