#include "server/service/usage/activity.h"

#include <string.h>

int sherd_activity_add(struct sherd_activity *a, struct sherd_bytes body,
                       const struct sherd_rights *rights, uint64_t now_ms)
{
    struct sherd_usage usage;
    uint16_t id = 0;
    int rc = sherd_usage_decode(body, &usage, &id);

    if (rc < 0) return rc;

    const struct sherd_namespace *ns = sherd_namespaces_numbered(a->namespaces, id);

    if (!ns || !sherd_rights_has_namespace(rights, id)) return 0;

    struct sherd_namespace_activity *place = &a->places[ns - a->namespaces->list];

    if (place->id != id) memset(place, 0, sizeof(*place));
    place->id = id;
    for (unsigned kind = 0; kind < SHERD_USAGE_KINDS; kind++)
        sherd_tally_add(&place->tallies[kind], &usage.tallies[kind]);
    sherd_usage_add_reads(place->reads, &usage);
    sherd_hot_keys_add(&place->hot_keys, &usage, now_ms);
    return 0;
}

const struct sherd_namespace_activity *sherd_activity_of(const struct sherd_activity *a,
                                                         const struct sherd_namespace *ns,
                                                         const struct sherd_rights *rights)
{
    const struct sherd_namespace_activity *place = &a->places[ns - a->namespaces->list];

    if (ns->k == 0 || place->id != ns->id) return NULL;
    return sherd_rights_has_namespace(rights, ns->id) ? place : NULL;
}
