#include "server/node/parity.h"

/* The cache of which this node holds parity in that partition, in memory; NULL: of none. */
static const struct sherd_namespace *cache_with_parity(const struct sherd_parity *parity,
                                                       uint16_t partition)
{
    const struct sherd_namespace *ns =
        sherd_namespaces_of_partition(&parity->partitions->namespaces, partition);
    bool is_it =
        ns && ns->kind == SHERD_CACHE && sherd_stores_is_in_memory(parity->stores, partition);

    return is_it && parity->partitions->states[partition].slot >= ns->k ? ns : NULL;
}

bool sherd_parity_is_shed(const struct sherd_parity *parity, uint16_t partition)
{
    const struct sherd_namespace *ns =
        parity->is_pressed ? cache_with_parity(parity, partition) : NULL;

    return ns && ns->shed_parity;
}

void sherd_parity_mark_shed(const struct sherd_parity *parity, uint16_t partition,
                            struct sherd_record *record)
{
    if (sherd_parity_is_shed(parity, partition)) sherd_record_mark_shed(record);
}

void sherd_parity_regain(struct sherd_parity *parity, const struct sherd_store_key *key,
                         const struct sherd_record *record)
{
    const struct sherd_entry *e = &record->entries[0];

    if (!parity->partitions->states[key->partition].voter)
        return; /* its room is for what it has yet to learn */
    if (record->count == 1 && e->committed && !e->has_shard &&
        !sherd_meta_is_empty(&e->meta, parity->clock->wall_ms) &&
        cache_with_parity(parity, key->partition) && !sherd_parity_is_shed(parity, key->partition))
        sherd_work_queues_repair_later(parity->queues, key, parity->clock->now_ms);
}
