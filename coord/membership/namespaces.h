/* namespaces.h - which namespaces the next map has, and who holds their partitions at first. Part
 * of membership.h. Pure. */
#ifndef SHERD_COORD_MEMBERSHIP_NAMESPACES_H
#define SHERD_COORD_MEMBERSHIP_NAMESPACES_H

#include <string.h>

#include "coord/membership/membership.h"

/* Begins all partitions of a namespace of m->next, empty, with holders among the `usable` nodes
 * (PROTOCOL 7.2). False: they are too few, and m->next is not to be used. */
bool sherd_namespaces_begin(struct sherd_membership *m, const struct sherd_namespace *ns,
                            const bool *usable);

/* Whether so many voters of some partition of `default` can seal a map that a takeover would hear
 * of it (PROTOCOL 7.12). */
bool sherd_namespaces_can_be_anchored(const struct sherd_map *map, const bool *alive);

/* Whether m->change can be carried out with the nodes that are `alive`. */
bool sherd_namespaces_can_change(const struct sherd_membership *m, const bool *alive);

/* Carries m->change out in m->next, a copy of the map that has its new version and nodes. */
void sherd_namespaces_change(struct sherd_membership *m, const bool *alive);

/* Whether the change ends the writes to the namespace's present origin. */
static inline bool sherd_namespaces_leaves_origin(const struct sherd_namespace *old,
                                                  const struct sherd_namespace_change *change)
{
    struct sherd_namespace changed = *old;

    sherd_namespace_take_rules(&changed, &change->ns, change->rules);
    return old->write_mode != SHERD_WRITE_NONE &&
           (changed.write_mode == SHERD_WRITE_NONE ||
            memcmp(changed.origin, old->origin, sizeof(old->origin)) != 0);
}

#endif
