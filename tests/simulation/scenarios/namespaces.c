#include "tests/simulation/scenarios/namespaces.h"

#include <sys/param.h>

#include "tests/simulation/actors/engine.h"

enum {
    PLACE = 1,
    NOT_MADE = UINT16_MAX, /* a number that no namespace gets */
    MORE_STORM_MS = 2500,  /* for several maps */
};

struct sim_code sim_namespaces_other_code(struct sim_code code)
{
    uint8_t shards = (uint8_t)(code.k + code.m);
    uint8_t k = code.k == 1 && shards > 2 ? 2 : 1;

    return (struct sim_code){.k = k, .m = (uint8_t)MIN(2, shards - k)};
}

void sim_namespaces_plan(struct sim_cluster *c)
{
    c->default_partitions = MIN(c->partitions, SIM_PARTITIONS_MAX - 1);
    c->partitions = SIM_PARTITIONS_MAX;
    c->keys = SIM_KEYS_MAX;
    c->plan.lose = false; /* how many may be lost at once goes by one code */
    c->plan.storm_ms += MORE_STORM_MS;
}

void sim_namespaces_make_place(const struct sim_cluster *c, struct sherd_map *map)
{
    struct sherd_namespaces *all = &map->namespaces;

    all->list[PLACE] =
        (struct sherd_namespace){.id = all->next_id++,
                                 .first = c->default_partitions,
                                 .partitions = (uint16_t)(c->partitions - c->default_partitions)};
    all->count = PLACE + 1;
    map->partition_count = c->partitions;
    for (uint16_t i = c->default_partitions; i < c->partitions; i++)
        sherd_partition_clear(&map->partitions[i]);
}

static void move_key(struct sim_cluster *c, uint8_t key, const struct sherd_namespace *ns)
{
    struct sherd_bytes within = sherd_key_within(sim_key_bytes(c, key));
    uint8_t name[SHERD_KEY_BYTES_MAX];

    sim_key_set(c, key, (struct sherd_bytes){name, sherd_key_in(ns->id, within, name)}, ns);
}

void sim_namespaces_reserve_keys(struct sim_cluster *c)
{
    const struct sherd_namespace none = {
        .id = NOT_MADE, .first = c->default_partitions, .partitions = 1};

    for (uint8_t key = 1; key < c->keys; key++)
        move_key(c, key, &none);
}

/* The first key of this namespace; c->keys: it has none. */
static uint8_t key_of(const struct sim_cluster *c, uint16_t id)
{
    uint8_t key = 0;

    while (key < c->keys && sherd_key_namespace(sim_key_bytes(c, key)) != id)
        key++;
    return key;
}

void sim_namespaces_change(struct sim_cluster *c)
{
    struct sim_keeper *k = &c->keeper;
    const struct sim_code *code = sim_below(&c->world, 2) ? &c->config.code : &c->config.other;
    struct sherd_namespace_change change = {
        .action = SHERD_NAMESPACE_CREATE,
        .ns = {.name = "second",
               .k = code->k,
               .m = code->m,
               .kind = c->cache ? SHERD_CACHE : SHERD_STORE}
    };

    if (!k->up || k->slow_until_us > c->world.now_us) return;
    if (sherd_namespaces_named(&k->map->namespaces, change.ns.name))
        change.action = SHERD_NAMESPACE_DROP;
    else if (key_of(c, NOT_MADE) == c->keys)
        return;
    if (sherd_membership_change(&k->machine, &change, c->world.now_us / 1000) == SHERD_REASON_NONE)
        sim_trace(&c->world, "keeper: is to %s a namespace",
                  change.action == SHERD_NAMESPACE_DROP ? "drop" : "make");
}

void sim_namespaces_note_map(struct sim_cluster *c, const struct sherd_map *map, uint8_t action)
{
    const struct sherd_namespace *ns = &map->namespaces.list[PLACE];
    uint8_t key = key_of(c, NOT_MADE);

    if (action == SHERD_NAMESPACE_DROP) c->counts->dropped++;
    if (action != SHERD_NAMESPACE_CREATE) return;
    if (key_of(c, ns->id) != c->keys)
        sim_fail(&c->world, "the number %u of a namespace is given twice", ns->id);
    sim_trace(&c->world, "keeper: namespace %u, %u+%u, has key %u", ns->id, ns->k, ns->m, key);
    move_key(c, key, ns);
    c->counts->made++;
}

/* As one does who is told to use a namespace that it does not know. */
static void look_for_new(struct sim_client *cl)
{
    struct sim_cluster *c = cl->cluster;
    const struct sim_node *n = &c->node[sim_below(&c->world, c->nodes)];

    if (sim_client_is_running(cl) && cl->map->map->namespaces.list[PLACE].k == 0 && n->up && n->map)
        sim_client_take_map(cl, n->map);
}

uint8_t sim_namespaces_list_keys(struct sim_client *cl, uint8_t keys[SIM_KEYS_MAX])
{
    uint8_t count = 0;

    if (cl->cluster->config.namespaces) look_for_new(cl);
    for (uint8_t key = 0; key < cl->cluster->keys; key++)
        if (sim_client_knows_key(cl, key)) keys[count++] = key;
    return count;
}
