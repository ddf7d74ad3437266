#include "tests/simulation/scenarios/rights.h"

#include "coord/map/decision.h"
#include "tests/simulation/story.h"

enum { CHANGE_US = 400 * SIM_MS, PROMPT_US = 20 * SIM_MS, LATE_US = 1000 * SIM_MS };

/* A node learns what is the client's role by now. */
static void hear(void *context, uint64_t client)
{
    struct sim_node *n = context;

    n->roles[client] = n->cluster->client[client].role;
}

static void change(void *context, uint64_t calm_us)
{
    struct sim_cluster *c = context;
    struct sim_world *w = &c->world;

    if (c->calm || c->calm_us != calm_us) return; /* its storm is over */

    uint64_t client = sim_below(w, c->clients);

    c->client[client].role = (uint8_t)sim_below(w, SIM_ROLE_COUNT);
    sim_trace(w, "%s gets role %u", sim_who(c->client[client].address).text,
              c->client[client].role);
    for (uint8_t i = 0; i < c->nodes; i++) {
        uint64_t within_us = sim_below(w, 4) == 0 ? LATE_US : PROMPT_US;

        sim_after(w, sim_below(w, within_us), hear, &c->node[i], client);
    }
    sim_after(w, sim_below(w, CHANGE_US), change, c, calm_us);
}

void sim_rights_start(struct sim_cluster *c)
{
    if (!c->config.rights) return;
    for (uint8_t client = 0; client < c->clients; client++) {
        c->client[client].role = (uint8_t)sim_below(&c->world, SIM_ROLE_REVOKED);
        for (uint8_t i = 0; i < c->nodes; i++)
            hear(&c->node[i], client);
    }
    sim_after(&c->world, sim_below(&c->world, CHANGE_US), change, c, c->calm_us);
}

void sim_rights_give_first(struct sim_cluster *c, enum sim_role role)
{
    for (uint8_t i = 0; i < c->nodes; i++)
        c->node[i].calm_role = (uint8_t)role;
}

bool sim_rights_allow(const struct sim_node *n, uint8_t from, const struct sherd_request *r,
                      uint8_t key)
{
    const struct sim_cluster *c = n->cluster;
    struct sherd_ballot id;

    if (!c->config.rights || from < SIM_CLIENT || from >= SIM_DAEMON) return true;

    uint8_t client = (uint8_t)(from - SIM_CLIENT);
    uint8_t role = c->calm && client == 0 ? n->calm_role : n->roles[client];
    bool reads = r->kind == SHERD_READ || r->kind == SHERD_SETTLE;

    if (role == SIM_ROLE_REVOKED || r->kind == SHERD_INSERT) return false;
    if (role == SIM_ROLE_FULL_WRITER) return true;
    if (sherd_decision_parse(r->key, &id) && id.client != c->client[client].client)
        return r->kind == SHERD_READ && !(r->flags & SHERD_WITH_SHARD);
    if (role == SIM_ROLE_PARTIAL_WRITER && key == 1 && key < c->keys) return false;
    return reads || role != SIM_ROLE_READER;
}
