#include "server/origin/finder.h"

#include "client/api/scanner.h"
#include "client/engine/maps.h"
#include "coord/base/bytes.h"
#include "server/origin/lock.h"

struct search {
    const struct sherd_finder *finder;
    uint16_t ns;
};

/* Returns an empty key if this is no record of an agent's. */
static struct sherd_bytes key_of_record(struct sherd_bytes record)
{
    static const char *const prefixes[] = {SHERD_ORIGIN_JOURNAL, SHERD_LOCK_WRITE,
                                           SHERD_LOCK_FLUSH};

    for (size_t i = 0; i < sizeof(prefixes) / sizeof(*prefixes); i++) {
        size_t size = strlen(prefixes[i]);

        if (sherd_bytes_has_prefix(record, (struct sherd_bytes){prefixes[i], size}))
            return (struct sherd_bytes){(const uint8_t *)record.data + size, record.size - size};
    }
    return (struct sherd_bytes){NULL, 0};
}

static bool is_agent_of(const struct sherd_engine *e, const struct sherd_partition *p)
{
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];

        if (node == sherd_engine_self_node(e)) return true;
        if (sherd_engine_is_reachable(e, node)) return false;
    }
    return false;
}

static bool on_record(void *context, const struct sherd_scanned *record)
{
    const struct search *search = context;
    const struct sherd_finder *finder = search->finder;
    const struct sherd_engine *engine = sherd_client_engine(finder->worker->client);
    const struct sherd_map *map = sherd_engine_map(engine);
    struct sherd_origin_key key = {.name = key_of_record(record->key), .ns = search->ns};
    uint8_t bytes[SHERD_KEY_BYTES_MAX];

    if (sherd_client_is_key(key.name)) {
        const struct sherd_bytes whole = {bytes, sherd_key_in(key.ns, key.name, bytes)};

        key.hash = sherd_maps_hash_key(map, whole);
        if (is_agent_of(engine, sherd_map_find(map, whole, key.hash)))
            finder->found(finder->context, &key);
    }
    return !atomic_load(finder->worker->is_stopping);
}

static bool search_namespace(const struct sherd_finder *finder, uint16_t ns)
{
    const struct sherd_scan_options options = {
        .ns = (ns + 1u) | SHERD_NS_RESERVED,
        .prefix = {SHERD_ORIGIN_RECORDS, sizeof(SHERD_ORIGIN_RECORDS) - 1},
    };
    struct search search = {finder, ns};
    enum sherd_outcome outcome = SHERD_OK;

    return sherd_scan_keys_until(finder->worker->client, &options, finder->worker->is_stopping,
                                 on_record, &search, &outcome) == 0 &&
           outcome == SHERD_OK;
}

bool sherd_finder_run(const struct sherd_finder *finder)
{
    const struct sherd_worker *w = finder->worker;
    const struct sherd_engine *engine = w->client ? sherd_client_engine(w->client) : NULL;
    bool is_complete = true;

    if (!engine || !sherd_engine_map(engine)) return false;
    /* Each scan may bring a newer map. */
    for (uint16_t i = 0; i < sherd_engine_map(engine)->namespaces.count; i++) {
        const struct sherd_namespace *ns = &sherd_engine_map(engine)->namespaces.list[i];

        if (atomic_load(w->is_stopping)) return false;
        if (ns->k == 0 || ns->origin[0] == '\0') continue;
        if (ns->write_mode == SHERD_WRITE_NONE && !finder->looks_everywhere) continue;
        if (!search_namespace(finder, ns->id)) is_complete = false;
    }
    return is_complete;
}
