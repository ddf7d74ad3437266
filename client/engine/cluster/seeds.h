/* seeds.h - the vote of the seeds on the cluster from which the first map is taken.
 *
 * A seed's address may lead to a server of another cluster, so the majority decides. Seeds that
 * have not answered get a moment to outvote the others. `can_wait` is false if an operation cannot
 * afford that moment. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_SEEDS_H
#define SHERD_CLIENT_ENGINE_CLUSTER_SEEDS_H

#include "client/engine/cluster/current_map.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_seeds {
    struct sherd_peers *peers;
    struct sherd_current_map *current;
    bool is_server;

    uint64_t until_us; /* when the vote closes, in the time in which the owner polled */
};

/* Notes that a peer has shown a map of `cluster`, or none if that is 0. */
void sherd_seeds_note_cluster(struct sherd_seeds *s, struct sherd_peer *p, uint64_t cluster);

/* True if the map that this peer has shown may be the first. */
bool sherd_seeds_agree(const struct sherd_seeds *s, const struct sherd_peer *with, bool can_wait);

/* Counts again, and asks a winner for its map. Call it in each turn while there is no map. */
void sherd_seeds_recount(struct sherd_seeds *s, bool can_wait);

/* Reconnects to the seeds if they disagree, which also looks up their names again. */
void sherd_seeds_break_tie(struct sherd_seeds *s);

/* True while there is no map, and the vote has begun but not closed. */
bool sherd_seeds_are_voting(const struct sherd_seeds *s);

#endif
