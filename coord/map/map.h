/* map.h - the cluster map: nodes, and for each partition who holds which slot in which epoch.
 *
 * Maps are made by the keeper alone (membership.h), carry a version that only grows, and never
 * change once published. The epoch of a partition is the version of the map in which its holders
 * or voters last changed (a learner that lost its state again gets a new incarnation in the same
 * epoch); a partition is live in a node's eyes once its epoch is at most the live version.
 * Encoded form, limits and checks: map_codec.h. PROTOCOL 7. */
#ifndef SHERD_COORD_MAP_MAP_H
#define SHERD_COORD_MAP_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "coord/base/quorum.h"
#include "coord/base/record.h"
#include "coord/map/namespace.h"
#include "coord/map/pool.h"
#include "coord/map/settings.h"

enum {
    SHERD_NO_NODE = UINT16_MAX,
    SHERD_TERM_GAP = 1000000, /* versions that a new term leaves to maps which it never saw */
    SHERD_NAMESPACE_GAP = 64, /* ... and numbers of namespaces: clients may know them */
    SHERD_FILED_LISTS = 8,
};

/* A draining node gets no slots, and those that it has move away. A removed one is no member any
 * more; only its id is left, for a node that is added later. */
enum sherd_node_standing { SHERD_NODE_ACTIVE, SHERD_NODE_DRAINING, SHERD_NODE_REMOVED };

struct sherd_node {
    uint16_t id; /* index in sherd_map.nodes, and the number users see */
    uint16_t weight;
    uint64_t incarnation; /* of the node's memory as a whole; 0: never heard of */
    uint32_t since;       /* slot incarnations below this were given to earlier lives of the node:
                             what they name is gone */
    bool has_disk;        /* its store outlives the process */
    uint8_t state;        /* enum sherd_node_standing */
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    char zone[SHERD_ZONE_BYTES_MAX];
    struct sherd_settings settings; /* from `sherd config set --node`; no shared ones */
    uint64_t configured; /* digest of the shared settings in its configuration, as last reported */
    uint64_t mount;      /* names the mount point of its disk; 0: the root file system, or none */
};

/* Who voted in one epoch. An incarnation is a number that the keeper gives to one node's memory of
 * one partition, never twice: equal incarnations mean that nothing was forgotten in between. */
struct sherd_epoch {
    uint32_t epoch;
    uint32_t voters;                       /* slot set */
    uint32_t incarnation[SHERD_SLOTS_MAX]; /* of the memory that has the slot's votes, which a
                                              planned move passes on; 0 where no voter */
    uint16_t node[SHERD_SLOTS_MAX];        /* who held the slot then: it may have moved since, and
                                              its former holder can still answer in this epoch
                                              until it has sealed. SHERD_NO_NODE where no voter */
};

/* A planned move of one slot. Its holder keeps voting while the target copies its records, and the
 * target holds no slot until it takes over (PROTOCOL 7.15). */
struct sherd_move {
    uint32_t incarnation; /* that the slot will have at the target; 0: no slot is moving */
    uint32_t frozen_in;   /* the map since which the holder changes nothing; 0: it still serves */
    uint16_t target;
    uint8_t slot;
};

struct sherd_partition {
    uint8_t k, m;    /* code of its namespace; 0: that was dropped, and nobody holds a slot */
    uint32_t epoch;  /* == open[open_count - 1].epoch */
    uint32_t voters; /* slot sets, disjoint; a slot in neither is vacant */
    uint32_t learners;
    uint32_t lost; /* 1: too few kept their state, k or those an open epoch needs; waits for
                      accept-loss. Also 1 when the namespace was dropped */
    bool salvage;  /* fewer than k voters have their state, but nodes that were marked out may make
                      up the rest with the shards that they retained (retained.h) */
    uint16_t node[SHERD_SLOTS_MAX];        /* holder of each slot; of a vacant one the last holder,
                                              to whom it goes back; SHERD_NO_NODE beyond those
                                              in use */
    uint32_t incarnation[SHERD_SLOTS_MAX]; /* of the holder, voter or learner; 0: vacant */
    struct sherd_move move;
    uint32_t open_count;                            /* 1 or more; 1: no older epoch is open */
    struct sherd_epoch open[SHERD_OPEN_EPOCHS_MAX]; /* since the last clean one, ascending */
};

struct sherd_map {
    uint64_t cluster;     /* random id; nodes refuse another */
    uint64_t version;     /* 0: no map */
    uint64_t live;        /* newest version known to be live when this was encoded */
    uint64_t predecessor; /* XXH3_64 of the encoded map before it */
    uint32_t term;        /* version of the map with which it began: 1, or a fence (takeover.h) */
    uint32_t term_before; /* 0: there was none */
    uint32_t next_incarnation;
    uint16_t node_count;
    uint16_t partition_count; /* of all namespaces */
    bool is_rebalance_paused;
    uint64_t filed[SHERD_FILED_LISTS]; /* digests of the node lists that keepers took from their
                                          configuration files; 0: none */
    struct sherd_settings settings;    /* from `sherd config set` */
    struct sherd_settings configured;  /* the shared settings of the server whose configuration
                                          changed them last */
    struct sherd_namespaces namespaces;
    struct sherd_pools pools;
    struct sherd_node nodes[SHERD_NODES_MAX];
    struct sherd_partition partitions[]; /* partition_count of them */
};

static inline size_t sherd_map_size(uint16_t partition_count)
{
    return sizeof(struct sherd_map) + partition_count * sizeof(struct sherd_partition);
}

/* Copies the nodes that there are, not the room for more. `to` has room for the partitions. */
static inline void sherd_map_copy(struct sherd_map *to, const struct sherd_map *from)
{
    memcpy(to, from, offsetof(struct sherd_map, nodes) + from->node_count * sizeof(from->nodes[0]));
    memcpy(to->partitions, from->partitions, from->partition_count * sizeof(from->partitions[0]));
}

static inline bool sherd_map_has_node(const struct sherd_map *map, uint16_t node)
{
    return node < map->node_count && map->nodes[node].state != SHERD_NODE_REMOVED;
}

/* Whether the node counts for majorities. One that was added counts once it has started. */
static inline bool sherd_map_counts_node(const struct sherd_map *map, uint16_t node)
{
    return sherd_map_has_node(map, node) &&
           (map->version == 0 || map->nodes[node].incarnation != 0);
}

/* How many nodes count. */
unsigned sherd_map_count_nodes(const struct sherd_map *map);

/* The value of a shared setting, on which all servers and clients with this map agree. `map` may
 * be NULL. */
static inline uint64_t sherd_map_setting(const struct sherd_map *map, enum sherd_setting_id id)
{
    if (map && sherd_settings_has(&map->settings, id)) return map->settings.values[id];
    if (map && sherd_settings_has(&map->configured, id)) return map->configured.values[id];
    return sherd_setting_default(id);
}

/* The TTL of what is written to `ns` without one; 0: it never expires. */
static inline uint64_t sherd_map_default_ttl_ms(const struct sherd_map *map,
                                                const struct sherd_namespace *ns)
{
    return ns->ttl_ms != 0 ? ns->ttl_ms : sherd_map_setting(map, SHERD_SETTING_DEFAULT_TTL);
}

/* Whether it is the first map of a keeper that had lost its file (takeover.h). */
static inline bool sherd_map_is_fence(const struct sherd_map *map)
{
    return map->term_before != 0 && map->version == map->term;
}

/* Whether `map` is known to come from the older map of this term and version (0: none). In the
 * first term it is: the maps of all others are newer. */
static inline bool sherd_map_descends(const struct sherd_map *map, uint32_t term, uint64_t version)
{
    if (version == 0 || map->term_before == 0 || term == map->term) return true;
    return term == map->term_before && version + SHERD_TERM_GAP <= map->term;
}

/* Whether a node that holds the map of this term and version (0: none) takes `map` from a peer: if
 * it lacks a term, or an epoch that is live. Any other could be one that a takeover has missed,
 * and would cost it a witness (PROTOCOL 7.12). */
bool sherd_map_is_needed(const struct sherd_map *map, uint32_t term, uint64_t version);

/* Whether the key's namespace is gone, and no takeover can bring it back without finding a
 * partition of `default` lost (PROTOCOL 7.12); not if it is so new that the map does not have it
 * yet. `live`: the version that is known to be. */
bool sherd_map_is_dropped_for_good(const struct sherd_map *map, uint64_t live,
                                   struct sherd_bytes key);

static inline uint32_t sherd_partition_holders(const struct sherd_partition *p)
{
    return p->voters | p->learners;
}

static inline struct sherd_quorum sherd_partition_quorum(const struct sherd_partition *p)
{
    return sherd_quorum_of(sherd_slots_count(p->voters), p->k, p->m);
}

static inline struct sherd_quorum sherd_epoch_quorum(const struct sherd_partition *p,
                                                     const struct sherd_epoch *x)
{
    return sherd_quorum_of(sherd_slots_count(x->voters), p->k, p->m);
}

/* Whether its learners count toward `min_shards`. A single voter has nobody else for a copy. */
static inline bool sherd_partition_counts_learners(const struct sherd_partition *p)
{
    return sherd_slots_count(p->voters) == 1;
}

/* The slots that count toward `min_shards`. */
static inline uint32_t sherd_partition_counted(const struct sherd_partition *p)
{
    return sherd_partition_counts_learners(p) ? sherd_partition_holders(p) : p->voters;
}

/* Slots that the partition's code has, held or vacant. */
static inline uint8_t sherd_partition_slots(const struct sherd_partition *p)
{
    return (uint8_t)(p->k + p->m);
}

static inline uint32_t sherd_partition_code_slots(const struct sherd_partition *p)
{
    return sherd_slots_below(sherd_partition_slots(p));
}

/* The same with the slot of a stand-in, which only copies have (stand_in.h). */
static inline uint8_t sherd_code_width(uint8_t k, uint8_t m)
{
    return (uint8_t)(k + m + (k == 1 && m != 0 && k + m < SHERD_SLOTS_MAX));
}

/* The slot of a stand-in, held or not, as a set. */
static inline uint32_t sherd_partition_extra_slot(const struct sherd_partition *p)
{
    return sherd_slots_below(sherd_code_width(p->k, p->m)) & ~sherd_partition_code_slots(p);
}

static inline bool sherd_partition_has_stand_in(const struct sherd_partition *p)
{
    return (sherd_partition_holders(p) & ~sherd_partition_code_slots(p)) != 0;
}

/* Slots of the code, and that of the stand-in if there is one. */
static inline uint8_t sherd_partition_used_slots(const struct sherd_partition *p)
{
    return (uint8_t)(sherd_partition_slots(p) + sherd_partition_has_stand_in(p));
}

/* Whether the value is dense, and the partition has all the voters that its own code needs. */
static inline bool sherd_partition_can_recode(const struct sherd_partition *p,
                                              const struct sherd_meta *meta, uint64_t wall_ms)
{
    return meta->k != 0 && !sherd_meta_is_empty(meta, wall_ms) &&
           p->voters == sherd_partition_code_slots(p);
}

/* The index of a key's partition. SHERD_NO_PARTITION: this map does not have its namespace. */
static inline uint16_t sherd_map_partition_of(const struct sherd_map *map, struct sherd_bytes key,
                                              uint64_t key_hash)
{
    return sherd_namespaces_partition_of(&map->namespaces, key, key_hash);
}

/* A partition that nobody holds, and that is lost: that of a key whose namespace there is not. */
extern const struct sherd_partition sherd_partition_none;

/* Makes it one of a namespace that there is not. */
void sherd_partition_clear(struct sherd_partition *p);

/* Gives a map that has none the namespace `default`; its partitions are all there are, and nobody
 * holds them yet. */
void sherd_map_begin(struct sherd_map *map, uint8_t k, uint8_t m, uint16_t partitions);

/* An index from an earlier map may be out of range after a takeover. */
static inline const struct sherd_partition *sherd_map_partition(const struct sherd_map *map,
                                                                uint32_t index)
{
    return index < map->partition_count ? &map->partitions[index] : &sherd_partition_none;
}

static inline const struct sherd_partition *
sherd_map_find(const struct sherd_map *map, struct sherd_bytes key, uint64_t key_hash)
{
    uint16_t index = sherd_map_partition_of(map, key, key_hash);

    return index == SHERD_NO_PARTITION ? &sherd_partition_none : &map->partitions[index];
}

/* The slot of `node` in `p`, or -1. */
static inline int sherd_partition_slot_of(const struct sherd_partition *p, uint16_t node)
{
    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (p->node[slot] == node) return slot;
    }
    return -1;
}

/* The incarnation that `node` has in `p`, as a holder or as the target of a move; 0: none. */
static inline uint32_t sherd_partition_incarnation_of(const struct sherd_partition *p,
                                                      uint16_t node)
{
    int slot = sherd_partition_slot_of(p, node);

    if (slot >= 0) return p->incarnation[slot];
    return p->move.target == node ? p->move.incarnation : 0;
}

/* Whether the memory `incarnation` of a node is the one that was given a slot's incarnation. If
 * not, what the slot promised is gone, even where the map has not begun a new epoch yet. */
static inline bool sherd_map_is_same_life(const struct sherd_map *map, uint16_t node,
                                          uint32_t slot_incarnation, uint64_t incarnation)
{
    return map->nodes[node].incarnation == incarnation &&
           slot_incarnation >= map->nodes[node].since;
}

/* Whether older epochs are open, and it is time for the scan that closes them (PROTOCOL 7.6). */
bool sherd_partition_needs_scan(const struct sherd_partition *p);

/* Clean: no older epoch is open and no slot is learning (PROTOCOL 7.4, 7.6). */
static inline bool sherd_partition_is_clean(const struct sherd_partition *p)
{
    return p->open_count == 1 && p->learners == 0 && !p->lost;
}

#endif
