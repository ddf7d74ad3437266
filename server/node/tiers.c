#include "server/node/tiers.h"

void sherd_tiers_assign(struct sherd_tiers *t, const struct sherd_partitions *all)
{
    if (!t->memory) return;
    t->memory->hash_seed = all->cluster;
    if (t->hot) sherd_hot_follow(t->hot, &all->namespaces);
    t->is_used = false;
    for (unsigned p = 0; p < SHERD_PARTITIONS; p++) {
        const struct sherd_namespace *ns =
            p < all->count ? sherd_namespaces_of_partition(&all->namespaces, (uint16_t)p) : NULL;

        t->is_in_memory[p] = ns && ns->tier == SHERD_TIER_MEMORY;
        if (t->is_in_memory[p]) t->is_used = true;
    }
}

void sherd_tiers_adopt(struct sherd_tiers *t, const struct sherd_partitions *all)
{
    for (uint16_t p = 0; p < all->count; p++) {
        if (!t->is_in_memory[p]) continue;
        t->partitions[p].incarnation = sherd_partition_state_stored(&all->states[p]);
        t->partitions[p].retained = all->states[p].retained;
    }
}

void sherd_tiers_drop(struct sherd_tiers *t, uint16_t partition)
{
    if (!t->memory) return;
    t->memory->ops->drop_partition(t->memory, partition);
    t->partitions[partition].incarnation = 0;
    t->partitions[partition].retained = 0;
}

void sherd_tiers_reconcile(struct sherd_tiers *t, struct sherd_partitions *all)
{
    for (uint16_t p = 0; p < all->count; p++) {
        struct sherd_partition_state *state = &all->states[p];
        uint32_t stored = sherd_partition_state_stored(state);

        if (!t->is_in_memory[p]) continue;
        sherd_partition_restore_floor(state, t->partitions[p].floor, &t->partitions[p].collection);
        if (stored == t->partitions[p].incarnation &&
            (stored != 0 || state->retained == t->partitions[p].retained))
            continue;
        sherd_partitions_forget(all, p);
        state->retained = 0; /* also where it holds no slot */
        sherd_tiers_drop(t, p);
    }
}

void sherd_tiers_add_stats(const struct sherd_tiers *t, struct sherd_store_stats *sum)
{
    struct sherd_store_stats memory;

    if (!t->is_used) return;
    t->memory->ops->stats(t->memory, &memory);
    sum->keys += memory.keys;
    sum->shards += memory.shards;
    sum->shard_bytes += memory.shard_bytes;
    sum->undecided += memory.undecided;
    sum->tombstones += memory.tombstones;
    sum->lost += memory.lost;
}
