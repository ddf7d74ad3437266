#include "coord/replica/partition.h"

#include <errno.h>
#include <string.h>

#include "coord/map/retained.h"

static int judge(const struct sherd_partitions *all, const struct sherd_map *map, uint64_t hash)
{
    if (all->cluster != 0 && map->cluster != all->cluster) return -EPROTO;
    /* They never get fewer; but before the first map their number is only the configuration's. */
    if (all->version != 0 && map->partition_count < all->count) return -EPROTO;
    if (map->version < all->version) return -ESTALE;
    if (map->version == all->version) return hash == all->hash ? 0 : -EPROTO;
    if (!sherd_map_descends(map, all->term, all->version)) return -EPROTO; /* PROTOCOL 7.12 */
    /* PROTOCOL 7.1: e+1 only on top of what I hold. A map further on passed nodes that hold it. */
    if (all->version != 0 && map->version == all->version + 1 && map->predecessor != all->hash)
        return -EPROTO;
    return 0;
}

/* The slot of which the map says that this node's present memory holds it, or -1: also when the map
 * speaks of an earlier life of the node. */
static int slot_of(const struct sherd_partitions *all, const struct sherd_map *map,
                   const struct sherd_partition *p)
{
    if (all->node >= map->node_count) return -1;

    int slot = sherd_partition_slot_of(p, all->node);

    if (slot < 0 || !sherd_map_is_same_life(map, all->node, p->incarnation[slot], all->incarnation))
        return -1;
    return slot;
}

/* The incarnation of the move of which this node's present memory is the target, or 0. */
static uint32_t incoming_of(const struct sherd_partitions *all, const struct sherd_map *map,
                            uint16_t index)
{
    const struct sherd_move *move = &map->partitions[index].move;

    if (move->incarnation == 0 || move->target != all->node ||
        move->incarnation == all->states[index].forgotten ||
        !sherd_map_is_same_life(map, all->node, move->incarnation, all->incarnation))
        return 0;
    return move->incarnation;
}

/* A vacant slot still names who had it last, and goes back to that node. */
static bool is_named(const struct sherd_partition *p, uint16_t node)
{
    for (uint8_t slot = 0; slot < sherd_partition_slots(p); slot++)
        if (p->node[slot] == node) return true;
    return false;
}

/* A cache retains nothing, and nothing is retained of a namespace that was dropped. */
static bool may_retain(const struct sherd_partitions *all, const struct sherd_map *map,
                       uint16_t index)
{
    const struct sherd_namespace *before = sherd_namespaces_of_partition(&all->namespaces, index);
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(&map->namespaces, index);

    return ns && !sherd_namespace_is_expendable(ns) &&
           (all->version == 0 || (before && before->id == ns->id));
}

/* Returns whether the data held so far must go. */
static bool take_over(struct sherd_partitions *all, const struct sherd_map *map, uint16_t index,
                      unsigned nodes)
{
    struct sherd_partition_state *mine = &all->states[index];
    const struct sherd_partition *p = &map->partitions[index];
    int slot = slot_of(all, map, p);
    bool holds = slot >= 0 && p->incarnation[slot] != mine->forgotten;
    uint32_t incarnation = holds ? p->incarnation[slot] : 0;
    uint32_t incoming = incoming_of(all, map, index);
    uint32_t stored = holds ? incarnation : incoming, before = sherd_partition_state_stored(mine);
    bool keeps = (stored != 0 && stored == before) ||
                 (incoming == 0 && may_retain(all, map, index) &&
                  sherd_retained_is_kept(p, all->node, mine->retained, holds ? slot : -1));
    bool drop = !keeps && (mine->retained != 0 || stored != before);

    if (p->epoch > mine->epoch) { /* PROTOCOL 7.3: one field, not n keys */
        mine->epoch = p->epoch;
        mine->floor = sherd_ballot_max(mine->floor, (struct sherd_ballot){.epoch = p->epoch});
        mine->collection = (struct sherd_collection){.highest = mine->collection.highest};
    }
    mine->incarnation = incarnation;
    mine->incoming = incoming;
    mine->outgoing = holds && p->move.slot == slot ? p->move.incarnation : 0;
    mine->frozen_in = p->move.frozen_in;
    mine->slot = holds ? (uint8_t)slot : incoming != 0 ? p->move.slot : 0;
    mine->voter = holds && sherd_slots_has(p->voters, (uint8_t)slot);
    if (!keeps) mine->retained = 0;
    if (holds && slot < sherd_partition_slots(p)) /* a stand-in has too little to retain */
        mine->retained |= sherd_retained_of(mine->slot, mine->voter);
    mine->named = is_named(p, all->node);
    mine->salvage = p->salvage;
    mine->needs_lease = holds && sherd_quorum_needs_lease(sherd_partition_quorum(p), nodes);
    mine->has_all_voters = p->voters == sherd_partition_code_slots(p);
    mine->clean = sherd_partition_is_clean(p);
    mine->lost = p->lost != 0;
    mine->holders = sherd_partition_holders(p);
    return drop;
}

static void note_freezes(struct sherd_partitions *all, const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->partition_count; i++) {
        if (map->partitions[i].move.frozen_in <= all->frozen_in) continue;
        all->frozen_in = map->partitions[i].move.frozen_in;
        all->resume_ms = 0;
    }
}

int sherd_partitions_seal(struct sherd_partitions *all, const struct sherd_map *map, uint64_t hash,
                          uint8_t drop[SHERD_PARTITIONS / 8])
{
    int rc = judge(all, map, hash);

    memset(drop, 0, SHERD_PARTITIONS / 8);
    if (rc < 0) return rc;
    if (map->version > all->version) {
        unsigned nodes = sherd_map_count_nodes(map);

        for (uint16_t i = 0; i < map->partition_count; i++)
            if (take_over(all, map, i, nodes)) drop[i / 8] |= (uint8_t)(1u << i % 8);
        note_freezes(all, map);
        all->namespaces = map->namespaces;
        all->settings = map->settings;
        all->configured = map->configured;
        if (all->node < map->node_count) all->node_settings = map->nodes[all->node].settings;
        all->count = map->partition_count;
        all->cluster = map->cluster;
        all->version = map->version;
        all->hash = hash;
        all->term = map->term;
    }
    sherd_partitions_live(all, map->live);
    return 0;
}

void sherd_partitions_tick(struct sherd_partitions *all, uint64_t now_ms)
{
    if (all->resumed_in == all->frozen_in) return;
    if (all->resume_ms == 0) all->resume_ms = now_ms + SHERD_FREEZE_MS;
    if (now_ms >= all->resume_ms) all->resumed_in = all->frozen_in;
}

void sherd_partition_restore_floor(struct sherd_partition_state *state, struct sherd_ballot floor,
                                   const struct sherd_collection *collection)
{
    struct sherd_ballot highest = sherd_ballot_max(state->collection.highest, collection->highest);

    if (floor.epoch == state->epoch) state->collection = *collection;
    state->collection.highest = highest;
    state->floor = sherd_ballot_max(state->floor, floor);
}

void sherd_partitions_forget(struct sherd_partitions *all, uint16_t partition)
{
    struct sherd_partition_state *mine = &all->states[partition];

    mine->retained = 0;
    if (sherd_partition_state_stored(mine) == 0) return;
    mine->forgotten = sherd_partition_state_stored(mine);
    mine->incarnation = mine->incoming = mine->outgoing = 0;
    mine->slot = 0;
    mine->voter = false;
}

bool sherd_partitions_is_forgotten(const struct sherd_partition *p, uint16_t node,
                                   uint32_t forgotten)
{
    return forgotten != 0 && sherd_partition_incarnation_of(p, node) == forgotten;
}

void sherd_partitions_live(struct sherd_partitions *all, uint64_t version)
{
    if (version <= all->version && version > all->live) all->live = version;
}

void sherd_partitions_hear_live(struct sherd_partitions *all, uint64_t version)
{
    if (version >= all->term) sherd_partitions_live(all, version);
}

static enum sherd_reason check(const struct sherd_partitions *all, uint16_t partition,
                               uint32_t epoch, uint8_t slot, bool salvages)
{
    if (all->version == 0 || partition >= all->count) return SHERD_REASON_STRANGER;
    if (sherd_partitions_is_replaced(all)) return SHERD_REASON_STRANGER;

    const struct sherd_partition_state *mine = &all->states[partition];

    if (mine->lost && !(salvages && mine->salvage))
        return SHERD_REASON_LOST; /* true whoever holds it */
    if (mine->incarnation == 0 || mine->slot != slot) return SHERD_REASON_STRANGER;
    if (mine->epoch != epoch) return SHERD_REASON_EPOCH;
    if (mine->epoch > all->live) return SHERD_REASON_SEALING;
    if (sherd_partition_state_is_frozen(mine) || mine->frozen_in > all->resumed_in)
        return SHERD_REASON_SEALING;
    return SHERD_REASON_NONE;
}

bool sherd_partitions_only_retains(const struct sherd_partitions *all, uint64_t partition,
                                   uint32_t epoch)
{
    return partition < all->count && all->states[partition].epoch == epoch &&
           all->states[partition].retained != 0 &&
           sherd_partition_state_stored(&all->states[partition]) == 0;
}

static bool reads_retained(const struct sherd_partitions *all, const struct sherd_request *r)
{
    return r->kind == SHERD_READ && (r->flags & SHERD_SALVAGING) &&
           sherd_partitions_only_retains(all, r->partition, r->epoch);
}

enum sherd_reason sherd_partitions_check_request(const struct sherd_partitions *all,
                                                 const struct sherd_request *r)
{
    bool salvages =
        (r->kind == SHERD_LIST || r->kind == SHERD_DISCARD) && (r->flags & SHERD_SALVAGING);
    enum sherd_reason reason = check(all, r->partition, r->epoch, r->slot, salvages);

    if (reads_retained(all, r)) return SHERD_REASON_NONE;
    if (reason != SHERD_REASON_NONE) return reason;
    if ((r->kind == SHERD_READ || r->kind == SHERD_LIST) &&
        sherd_partitions_lacks_lease(all, r->partition))
        return SHERD_REASON_SEALING;
    if (!sherd_request_has_home(r)) return SHERD_REASON_NONE;
    if (r->home.partition >= all->count) return SHERD_REASON_STRANGER;
    if (all->version < r->home.map_version) return SHERD_REASON_SEALING;
    return all->states[r->home.partition].lost ? SHERD_REASON_HOME_LOST : SHERD_REASON_NONE;
}
