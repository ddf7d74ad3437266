/* ns_rules.c - the rules of a namespace, as far as the client knows them without waiting. */
#include <sherd/async.h>

#include "client/api/client.h"
#include "client/engine/maps.h"

bool sherd_ns_rules(struct sherd_client *c, uint32_t ns, struct sherd_ns_rules *out)
{
    const struct sherd_engine *engine = sherd_client_engine(c);
    const struct sherd_map *map = sherd_engine_map(engine);
    const struct sherd_namespace *found = sherd_engine_namespace(engine);
    uint32_t number = sherd_ns_number(ns);

    if (!map || number > UINT16_MAX + 1U) return false;
    if (number != 0) found = sherd_namespaces_numbered(&map->namespaces, (uint16_t)(number - 1));
    if (!found) return false;
    *out = (struct sherd_ns_rules){
        .number = found->id + 1U,
        .value_max = sherd_maps_value_max(found),
        .ttl_ms = sherd_map_default_ttl_ms(map, found),
        .engine = (enum sherd_ns_engine)found->strategy,
        .kind = (enum sherd_ns_kind)found->kind,
        .is_ordered = found->ordered != 0,
        .has_origin = found->origin[0] != '\0',
        .write = (enum sherd_ns_write)found->write_mode,
        .is_searchable = found->search != 0,
    };
    if (sherd_ns_is_reserved(ns)) {
        out->number |= SHERD_NS_RESERVED;
        out->value_max = SHERD_VALUE_MAX;
        out->ttl_ms = 0;
        out->has_origin = false;
        out->is_searchable = false;
        out->write = SHERD_NS_WRITE_NONE;
    }
    return true;
}
