#include "coord/map/namespace.h"

#include <string.h>

#include "coord/base/assert.h"

static bool is_inner(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

bool sherd_namespace_is_name(const char *name)
{
    size_t size = 0;

    while (size < SHERD_NAMESPACE_BYTES_MAX && is_inner(name[size]))
        size++;
    return size > 0 && size < SHERD_NAMESPACE_BYTES_MAX && name[size] == '\0' && name[0] != '.' &&
           name[0] != '_' && name[0] != '-';
}

bool sherd_namespace_take_rules(struct sherd_namespace *ns, const struct sherd_namespace *from,
                                uint16_t rules)
{
    const struct sherd_namespace old = *ns;

    if (rules & SHERD_RULE_COMPRESS) ns->compress = from->compress;
    if (rules & SHERD_RULE_SHED_PARITY) ns->shed_parity = from->shed_parity;
    if (rules & SHERD_RULE_VALUE_MAX) ns->value_bytes_max = from->value_bytes_max;
    if (rules & SHERD_RULE_TTL) ns->ttl_ms = from->ttl_ms;
    if (rules & SHERD_RULE_MIN_SHARDS) ns->min_shards = from->min_shards;
    if (rules & SHERD_RULE_ORDERED) ns->ordered = from->ordered;
    if (rules & SHERD_RULE_QUOTA) ns->quota_bytes = from->quota_bytes;
    if (rules & SHERD_RULE_SEARCH) ns->search = from->search;
    if (rules & SHERD_RULE_TENANT) ns->tenant = from->tenant;
    if (rules & SHERD_RULE_POOL) ns->pool = from->pool;
    if (rules & SHERD_RULE_HOT) ns->hot_percent = from->hot_percent;
    if (rules & SHERD_RULE_ORIGIN) memcpy(ns->origin, from->origin, sizeof(ns->origin));
    if (rules & SHERD_RULE_WRITE_MODE) ns->write_mode = from->write_mode;
    /* It leaves an origin only with an empty journal. */
    ns->wrote_behind = sherd_namespace_has_journal(&old) && ns->write_mode == SHERD_WRITE_THROUGH &&
                       memcmp(ns->origin, old.origin, sizeof(old.origin)) == 0;
    return ns->min_shards != old.min_shards || ns->compress != old.compress ||
           ns->shed_parity != old.shed_parity || ns->value_bytes_max != old.value_bytes_max ||
           ns->ttl_ms != old.ttl_ms || ns->quota_bytes != old.quota_bytes ||
           ns->ordered != old.ordered || ns->pool != old.pool || ns->tenant != old.tenant ||
           ns->search != old.search || ns->hot_percent != old.hot_percent ||
           ns->write_mode != old.write_mode ||
           memcmp(ns->origin, old.origin, sizeof(old.origin)) != 0;
}

const struct sherd_namespace *sherd_namespaces_named(const struct sherd_namespaces *all,
                                                     const char name[SHERD_NAMESPACE_BYTES_MAX])
{
    for (uint16_t i = 0; i < all->count; i++)
        if (memcmp(all->list[i].name, name, SHERD_NAMESPACE_BYTES_MAX) == 0) return &all->list[i];
    return NULL;
}

size_t sherd_key_in(uint16_t id, struct sherd_bytes within, uint8_t out[SHERD_KEY_BYTES_MAX])
{
    size_t before = id == 0 ? 0 : SHERD_KEY_PREFIX_BYTES;

    SHERD_ASSERT(within.size <= SHERD_KEY_BYTES_MAX - before);
    if (id != 0) {
        out[0] = SHERD_OWN_KEY;
        out[1] = SHERD_KEY_NAMESPACE;
        out[2] = (uint8_t)id;
        out[3] = (uint8_t)(id >> 8);
    }
    if (within.size != 0) memcpy(out + before, within.data, within.size);
    return before + within.size;
}

size_t sherd_key_in_space(uint16_t id, bool is_reserved, struct sherd_bytes key,
                          uint8_t out[SHERD_KEY_BYTES_MAX])
{
    static const uint8_t mark[SHERD_RESERVED_MARK_BYTES] = {SHERD_OWN_KEY, SHERD_KEY_RESERVED};

    if (!is_reserved) return sherd_key_in(id, key, out);
    size_t before = sherd_key_in(id, (struct sherd_bytes){mark, sizeof(mark)}, out);

    SHERD_ASSERT(key.size <= SHERD_KEY_BYTES_MAX - before);
    if (key.size != 0) memcpy(out + before, key.data, key.size);
    return before + key.size;
}
