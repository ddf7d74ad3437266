#include "server/service/namespace_stats.h"

enum { RECORD_BYTES = 128 }; /* what a store needs beside a shard, roughly */

static bool is_visible(const struct sherd_namespace *ns, const struct sherd_rights *rights)
{
    uint8_t key[SHERD_KEY_BYTES_MAX];
    size_t size = sherd_key_in(ns->id, (struct sherd_bytes){"k", 1}, key);

    return ns->k != 0 && sherd_rights_may_see(rights, (struct sherd_bytes){key, size});
}

/* NULL unless the namespace keeps hot shards on this node. */
static json_t *hot_json(const struct sherd_hot_stats *hot)
{
    if (!hot) return NULL;
    return json_pack("{s:I,s:I,s:I,s:I,s:I,s:I,s:I}", "shards", (json_int_t)hot->shards, "bytes",
                     (json_int_t)hot->bytes, "bytes_max", (json_int_t)hot->bytes_max, "hits",
                     (json_int_t)hot->hits, "misses", (json_int_t)hot->misses, "promotions",
                     (json_int_t)hot->promotions, "demotions", (json_int_t)hot->demotions);
}

static json_t *describe(const struct sherd_namespace *ns, const struct sherd_partitions *partitions,
                        const struct sherd_stores *stores)
{
    bool is_in_memory = sherd_stores_of(stores, ns->first)->ops->limit != NULL;
    uint64_t keys = 0, held_bytes = 0, stored_bytes = 0;
    uint64_t voter_slots = 0, voter_shards = 0, voter_bytes = 0;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        const struct sherd_partition_state *state = &partitions->states[p];
        const struct sherd_store *store = sherd_stores_of(stores, p);
        struct sherd_store_shards shards = store->ops->shards(store, p);

        held_bytes += shards.bytes;
        if (state->incarnation == 0 || state->holders == 0) continue; /* it only retains them */
        if (state->slot < ns->k) stored_bytes += shards.bytes;
        if (state->slot == sherd_slots_first(state->holders)) keys += shards.count;
        if (!state->voter || state->lost || state->slot >= ns->k + ns->m)
            continue; /* or a stand-in */
        voter_slots++;
        voter_shards += shards.count;
        voter_bytes += shards.bytes;
    }
    return json_pack(
        "{s:s,s:s,s:s,s:i,s:i,s:I,s:I,s:I,s:I,s:{s:I,s:I,s:I},s:o*}", "name", ns->name, "kind",
        ns->kind == SHERD_CACHE ? "cache" : "store", "tier", is_in_memory ? "memory" : "disk", "k",
        ns->k, "m", ns->m, "keys", (json_int_t)keys, "held_bytes", (json_int_t)held_bytes,
        "stored_bytes", (json_int_t)stored_bytes, "quota_bytes", (json_int_t)ns->quota_bytes,
        "voter", "slots", (json_int_t)voter_slots, "shards", (json_int_t)voter_shards, "bytes",
        (json_int_t)voter_bytes, "hot", hot_json(sherd_hot_stats(stores->tiers.hot, ns->first)));
}

json_t *sherd_namespace_stats_json(const struct sherd_partitions *partitions,
                                   const struct sherd_stores *stores,
                                   const struct sherd_rights *rights)
{
    const struct sherd_namespaces *all = &partitions->namespaces;
    json_t *out = json_array();

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        if (is_visible(ns, rights)) json_array_append_new(out, describe(ns, partitions, stores));
    return out;
}

uint64_t sherd_namespace_stats_cache_bytes(const struct sherd_partitions *partitions,
                                           const struct sherd_stores *stores,
                                           const struct sherd_store *store)
{
    struct sherd_store_stats stats;
    uint64_t cached = 0, all = 0;

    for (uint16_t p = 0; p < partitions->count; p++) {
        const struct sherd_namespace *ns =
            sherd_namespaces_of_partition(&partitions->namespaces, p);

        if (!ns || sherd_stores_of(stores, p) != store) continue;

        struct sherd_store_shards shards = store->ops->shards(store, p);
        uint64_t weight = shards.bytes + shards.count * RECORD_BYTES;

        all += weight;
        if (ns->kind == SHERD_CACHE) cached += weight;
    }
    if (cached == 0) return 0;
    store->ops->stats(store, &stats);
    return (uint64_t)((double)stats.bytes * (double)cached / (double)all);
}
