#include "server/sightings.h"

void sherd_sightings_turn(struct sherd_sightings *s, const struct sherd_conf *conf,
                          struct sherd_engine *engine, uint64_t own)
{
    atomic_store(&s->seen[conf->self], own);
    for (size_t node = 0; node < conf->node_count; node++) {
        uint64_t life = atomic_exchange(&s->sought[node], 0);

        if (life == 0 || (int)node == conf->self) continue;
        life = sherd_engine_life_at(engine, conf->nodes[node].endpoint, life);
        if (life != 0) atomic_store(&s->seen[node], life);
    }
}
