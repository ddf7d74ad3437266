#include "tests/simulation/scenarios/settled.h"

#include "tests/simulation/scenarios/moves.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/scenarios/transactions.h"
#include "tests/simulation/scenarios/uploads.h"

bool sim_is_live_everywhere(const struct sim_cluster *c)
{
    const struct sherd_map *map = c->keeper.map;

    if (map->version == 0 || map->live != map->version) return false;
    for (uint8_t i = 0; i < c->nodes; i++)
        if (c->node[i].all.live != map->version) return false;
    return true;
}

/* Daemons too: a Finish may go on when nothing is undecided any more, and a set that meets it may
 * be UNCERTAIN (PROTOCOL 3.3). */
static bool is_anybody_busy(const struct sim_cluster *c)
{
    for (uint8_t i = 0; i < c->clients; i++)
        if (c->client[i].ops) return true;
    for (uint8_t i = 0; i < c->nodes; i++)
        if (c->node[i].daemon.ops) return true;
    return false;
}

static bool is_partition_settled(const struct sim_cluster *c, uint16_t i, const char **why)
{
    const struct sherd_map *map = c->keeper.map;
    const struct sherd_partition *p = &map->partitions[i];

    if (p->k == 0) return true; /* no namespace has it */
    *why = "a slot has no voter";
    if (p->voters != sherd_slots_below(sherd_partition_slots(p))) return false;
    *why = "a voter has lost its state";
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sim_node *n = &c->node[p->node[slot]];
        if (!sherd_map_is_same_life(map, p->node[slot], p->incarnation[slot], n->all.incarnation) ||
            n->states[i].incarnation != p->incarnation[slot])
            return false;
    }
    *why = "a move does not end";
    if (p->move.incarnation != 0) return false;
    *why = "an epoch is not clean";
    return sherd_partition_is_clean(p);
}

bool sim_is_key_settled(const struct sim_cluster *c, uint8_t key, bool may_lack, const char **why)
{
    const struct sherd_partition *p = &c->keeper.map->partitions[sim_partition_of(c, key)];
    const struct sherd_entry *first = NULL;
    uint64_t wall_ms = sim_wall_ms(c, c->ahead_ms);

    for (uint32_t rest = p->voters; rest; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];
        const struct sherd_record *r = &c->node[node].cells[key].record;
        const struct sherd_entry *e = r->count ? &r->entries[r->count - 1] : NULL;
        bool is_empty = e && sherd_meta_is_empty(&e->meta, wall_ms);

        *why = "an entry is undecided";
        if (r->count > 1 + (e && sherd_meta_is_remnant(&r->entries[0].meta, &e->meta)) ||
            (e && !e->committed))
            return false;
        if (e && sherd_meta_is_absent(&e->meta, wall_ms))
            e = NULL; /* others may have forgotten it */
        if (rest == p->voters) first = e;
        *why = "a holder lacks a value";
        /* It had not heard of the decision, and has none or the one before: compare.h finds it. */
        if (!e != !first || (e && !sherd_ballot_equal(e->version, first->version))) return may_lack;
        if (e && !is_empty && !e->has_shard) return false;
        *why = "a value stays dense";
        if (e && !is_empty && e->meta.k != 0) return false;
    }
    return true;
}

/* Who has no slot of the key's partition has nothing of the key; nor has anybody of one whose
 * namespace was dropped. */
static bool is_held_by_holders_alone(const struct sim_cluster *c, uint8_t key)
{
    const struct sherd_partition *p = &c->keeper.map->partitions[sim_partition_of(c, key)];

    for (uint8_t i = 0; i < c->nodes; i++)
        if (c->node[i].cells[key].record.count != 0 &&
            (sherd_partition_slot_of(p, i) < 0 || !sim_key_is_there(c, key)))
            return false;
    return true;
}

bool sim_is_settled(const struct sim_cluster *c, const char **why)
{
    *why = "messages are late";
    if (c->world.now_us < c->calm_us + c->weather.late_us) return false;
    if (c->world.now_us < c->held_until_us) return false;
    *why = "the map is not live everywhere";
    if (!sim_is_live_everywhere(c) || c->keeper.machine.change.action != 0) return false;
    for (uint16_t i = 0; i < c->partitions; i++)
        if (!is_partition_settled(c, i, why)) return false;
    *why = "a drained node keeps a slot";
    if (!sim_moves_are_over(c)) return false;
    for (uint8_t key = 0; key < c->names; key++)
        if (!sim_is_key_settled(c, key, c->undone, why)) return false;
    *why = "the record of a transaction stays";
    for (uint8_t key = c->keys; key < c->names; key++)
        if (sim_record_is_there(c, key)) return false;
    *why = "a node without a slot holds a shard";
    for (uint8_t key = 0; key < c->names; key++)
        if (!is_held_by_holders_alone(c, key)) return false;
    *why = "the chunks of what is no value stay";
    if (sim_uploads_are_left(c)) return false;
    *why = "an operation does not end";
    return !is_anybody_busy(c);
}
