#include "tests/simulation/actors/offer.h"

#include "coord/map/retained.h"
#include "coord/operation/rebuild.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/node.h"
#include "tests/simulation/network.h"

/* Returns whether the holder still lacks a remnant that this node has. */
static bool offer_key(struct sim_node *n, struct sim_node *holder, uint8_t key)
{
    struct sim_cluster *c = n->cluster;
    const struct sherd_partition_state *mine = &n->states[sim_partition_of(c, key)];
    const struct sherd_record *own = &n->cells[key].record, *other = &holder->cells[key].record;

    for (int i = other->count != 0 && other->entries[0].committed ? own->count : 0; i-- > 0;) {
        const struct sherd_entry *e = &own->entries[i];

        if (!e->has_shard || !sherd_meta_is_remnant(&e->meta, &other->entries[0].meta) ||
            sherd_ballot_compare(e->ballot, other->entries[0].ballot) >= 0)
            continue;

        struct sherd_request r = sherd_rebuild_offer_of(sim_key_bytes(c, key), e);
        struct sherd_envelope envelope = sim_client_envelope(&n->daemon, holder->id);

        r.slot = sherd_retained_slot(mine->retained);
        r.epoch = mine->epoch;
        sim_send_request(c, n->daemon.address, holder->id, &envelope, &r);
        return true;
    }
    if (other->count > 1 && sherd_meta_is_remnant(&other->entries[0].meta, &other->entries[1].meta))
        holder->cells[key].repair = true;
    return false;
}

void sim_offer_look(struct sim_node *n, uint16_t index)
{
    struct sim_cluster *c = n->cluster;
    const struct sherd_partition *p = &n->map->map->partitions[index];
    bool releases = sherd_retained_is_surplus(p, n->id);

    if (!sherd_partitions_only_retains(&n->all, index, p->epoch) ||
        !(releases || sherd_retained_is_in_the_way(p, n->id, n->states[index].retained)))
        return;

    struct sim_node *holder = &c->node[p->node[sherd_retained_slot(n->states[index].retained)]];
    bool is_pending = !holder->up || c->network.cut_until_us[holder->id][n->id] > c->world.now_us;

    for (uint8_t key = 0; key < c->names && !is_pending; key++)
        is_pending = sim_partition_of(c, key) == index && offer_key(n, holder, key);
    if (is_pending) return;
    n->offered_in[index] = p->epoch;
    if (releases) sim_node_forget(n, index);
}

void sim_offer_judge_next(const struct sim_keeper *k, uint16_t index)
{
    const struct sherd_partition *p = &k->map->partitions[index];
    const struct sherd_partition *next = &k->next->partitions[index];
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(&k->map->namespaces, index);

    /* Otherwise writes may wait for the spare. */
    if (!ns || sherd_namespace_min_shards(ns) > p->k || p->epoch > k->map->live) return;
    for (uint32_t rest = next->learners & ~sherd_partition_holders(p); rest != 0;
         rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        uint8_t retained = k->machine.members[next->node[slot]].retained[index];
        const struct sim_node *n = &k->cluster->node[next->node[slot]];

        if (sherd_retained_awaits_offer(retained) && sherd_retained_slot(retained) != slot)
            sim_fail(&k->cluster->world, "node %u must drop shards that it has not offered", n->id);
    }
}
