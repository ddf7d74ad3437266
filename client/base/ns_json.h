/* ns_json.h - the words and the JSON for the rules of a namespace, which the command line and the
 * HTTP API share. It is all here because the library itself does not link Jansson. */
#ifndef SHERD_CLIENT_BASE_NS_JSON_H
#define SHERD_CLIENT_BASE_NS_JSON_H

#include <jansson.h>
#include <sherd/sherd.h>

/* By the values of the members of struct sherd_ns. */
static const struct {
    const char *kinds[2], *policies[5], *write_modes[3], *compressions[2], *engines[2];
    const char *tiers[2]; /* from SHERD_NS_DISK on */
} sherd_ns_words = {
    .kinds = {"store", "cache"},
    .policies = {"s3fifo", "lru", "sieve", "lfu", "fifo"},
    .write_modes = {"none", "through", "behind"},
    .compressions = {"none", "lz4"},
    .engines = {"ec", "raft"},
    .tiers = {"disk", "memory"},
};

static inline uint64_t sherd_ns_value_max(const struct sherd_ns *ns)
{
    return ns->value_max != 0 ? ns->value_max : SHERD_LARGE_MAX;
}

static inline json_t *sherd_ns_json(const struct sherd_ns *ns)
{
    return json_pack(
        "{s:s, s:s, s:s, s:s, s:b, s:i, s:i, s:s, s:I, s:I, s:s, s:i, s:I, s:b, s:i, s:s?, s:s, "
        "s:s, s:b}",
        "name", ns->name, "engine", sherd_ns_words.engines[ns->engine], "kind",
        sherd_ns_words.kinds[ns->kind], "evict", sherd_ns_words.policies[ns->evict], "shed_parity",
        (int)ns->shed_parity, "k", (int)ns->k, "m", (int)ns->m, "compress",
        sherd_ns_words.compressions[ns->compress], "max_value", (json_int_t)sherd_ns_value_max(ns),
        "default_ttl_s", (json_int_t)(ns->ttl_ms / 1000), "tier",
        sherd_ns_words.tiers[ns->tier - SHERD_NS_DISK], "min_shards", (int)ns->shards_needed,
        "quota_bytes", (json_int_t)ns->quota_bytes, "ordered", ns->order == SHERD_NS_BY_BYTES,
        "hot_percent", (int)ns->hot_percent, "origin", ns->origin[0] != '\0' ? ns->origin : NULL,
        "write", sherd_ns_words.write_modes[ns->write], "pool", ns->pool, "search",
        (int)ns->search);
}

/* One that writes through may have written behind before. */
static inline bool sherd_ns_may_have_journal(const struct sherd_ns *ns)
{
    return ns->write != SHERD_NS_WRITE_NONE && ns->tier == SHERD_NS_DISK;
}

/* `unwritten` is NULL if the count is not known. */
static inline json_t *sherd_ns_json_with_unwritten(const struct sherd_ns *ns,
                                                   const uint64_t *unwritten)
{
    json_t *json = sherd_ns_json(ns);

    json_object_set_new(json, "unwritten",
                        unwritten ? json_integer((json_int_t)*unwritten) : json_null());
    return json;
}

static inline json_t *sherd_ns_list_json(const struct sherd_ns *all, size_t count)
{
    json_t *list = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(list, sherd_ns_json(&all[i]));
    return json_pack("{s:o}", "namespaces", list);
}

#endif
