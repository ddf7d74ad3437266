/* takeover.h - a keeper that has lost its file takes the map over from the nodes (PROTOCOL 7.12).
 * Pure.
 *
 * Nodes that are not heard may hold later maps of the keeper before, and none of those must have
 * mattered, or come to matter. As in the first phase of Paxos (Lamport 1998):
 *
 *   1. The newest map that any node shows is provisional, until enough of them have sealed it.
 *   2. It is published again as the *fence*: the first map of a new term. Who holds a later map of
 *      the old term refuses the new one, and the other way round.
 *   3. When enough have sealed the fence, the next map says what is live, and what is lost.
 *
 * The fence depends on nothing but the map before it: if that keeper is lost too, the next one
 * either hears of the fence, or makes the very same. */
#ifndef SHERD_COORD_MEMBERSHIP_TAKEOVER_H
#define SHERD_COORD_MEMBERSHIP_TAKEOVER_H

#include "coord/membership/membership.h"

/* Whether the keeper's map is provisional, or the fence: nothing else is decided meanwhile. */
bool sherd_takeover_is_under_way(const struct sherd_membership *m);

/* Whether a keeper can have made this map, and another can go on from it for long: anybody may have
 * sent it. */
bool sherd_takeover_is_sound(const struct sherd_map *map);

/* Of how many partitions too few nodes have sealed the keeper's map for the next step. */
uint16_t sherd_takeover_awaited(const struct sherd_membership *m);

/* Turns a map, as it was published, into the fence. `hash`: of its encoded form. */
void sherd_takeover_fence(struct sherd_map *map, uint64_t hash);

/* Whether, once these nodes have sealed the fence, nothing can have been stored in an epoch of the
 * partition that the map does not know, or does not know to be live. Else it is lost. */
bool sherd_takeover_is_vouched_for(const struct sherd_membership *m, uint16_t index,
                                   const bool sealers[SHERD_NODES_MAX]);

/* Makes m->next, which is a copy of the fence, the map after it. */
void sherd_takeover_conclude(const struct sherd_membership *m);

#endif
