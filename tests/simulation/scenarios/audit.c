#include "tests/simulation/scenarios/audit.h"

#include "coord/map/stand_in.h"
#include "tests/simulation/network.h"

void sim_audit_cut_off(struct sim_cluster *c, uint8_t node, uint64_t time_us)
{
    sim_trace(&c->world, "node %u is cut off for %u us", node, (unsigned)time_us);
    for (uint8_t other = 0; other < SIM_ADDRESSES; other++) {
        sim_network_cut(c, node, other, time_us);
        sim_network_cut(c, other, node, time_us);
    }
}

static void fail_disk(struct sim_cluster *c, uint8_t node, uint64_t time_us)
{
    sim_trace(&c->world, "node %u cannot write for %llu us", node, (unsigned long long)time_us);
    c->node[node].full_until_us = c->world.now_us + time_us;
    c->node[node].cannot_write = true;
    c->counts->disks++;
}

static void cut_others(void *context, uint64_t first)
{
    struct sim_cluster *c = context;
    uint64_t count = c->config.code.m - sim_below(&c->world, (c->config.code.m + 1u) / 2);

    for (uint64_t i = 1; i <= count && !c->calm; i++) {
        uint8_t node = (uint8_t)((first + i) % c->nodes);

        if (i == 2 && sim_below(&c->world, 3) == 0) /* the first is always out */
            fail_disk(c, node, SIM_RACK_MS * SIM_MS);
        else
            sim_audit_cut_off(c, node, SIM_RACK_MS * SIM_MS);
    }
}

void sim_audit_cut_rack(struct sim_cluster *c)
{
    uint8_t first = (uint8_t)sim_below(&c->world, c->nodes);
    uint64_t time_us = sim_below(&c->world, 100 * SIM_MS);

    sim_audit_cut_off(c, first, time_us);
    sim_after(&c->world, time_us, cut_others, c, first);
}

static void fail_for_good(void *context, uint64_t node)
{
    fail_disk(context, (uint8_t)node, UINT64_MAX / 2);
}

uint8_t sim_audit_fail_in_turn(struct sim_cluster *c)
{
    uint8_t first = (uint8_t)sim_below(&c->world, c->nodes);
    uint8_t next = (uint8_t)((first + 1) % c->nodes);

    sim_audit_cut_off(c, first, 2 * SIM_RACK_MS * SIM_MS);
    sim_after(&c->world, SIM_RACK_MS * SIM_MS, fail_for_good, c, next);
    return next;
}

static const struct sherd_record *
record_at(const struct sim_cluster *c, const struct sherd_partition *p, uint8_t slot, uint8_t key)
{
    return &c->node[p->node[slot]].cells[key].record;
}

/* Those of the slots whose node has the memory that the map names, in its epoch. */
static uint32_t intact_of(const struct sim_cluster *c, uint16_t index, uint32_t slots)
{
    const struct sherd_partition *p = &c->keeper.map->partitions[index];

    for (uint32_t rest = slots; rest; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_partition_state *state = &c->node[p->node[slot]].states[index];
        if (state->incarnation != p->incarnation[slot] || state->epoch != p->epoch)
            slots &= ~sherd_slot(slot);
    }
    return slots;
}

static struct sherd_answers answers_of(const struct sim_cluster *c, uint8_t key, uint32_t slots,
                                       struct sherd_seen seen[SHERD_SEEN_MAX])
{
    const struct sherd_partition *p = &c->keeper.map->partitions[sim_partition_of(c, key)];
    struct sherd_answers answers = sherd_answers_in(seen, SHERD_SEEN_MAX);

    for (uint32_t rest = slots; rest; rest &= rest - 1) {
        const struct sherd_record *record = record_at(c, p, sherd_slots_first(rest), key);
        sherd_answers_add(&answers, sherd_slots_first(rest), record->entries, record->count);
    }
    return answers;
}

static bool passes(const struct sim_cluster *c, uint16_t index, uint32_t slots)
{
    struct sherd_seen seen[SHERD_SEEN_MAX];
    struct sherd_partition foreseen;

    if (intact_of(c, index, slots) != slots) return false;
    sherd_audit_foresee(&c->keeper.map->partitions[index], slots, &foreseen);
    for (uint8_t key = 0; key < c->names; key++) {
        if (sim_partition_of(c, key) != index) continue;
        struct sherd_answers answers = answers_of(c, key, slots, seen);
        if (!sherd_audit_key_survives(&foreseen, &answers, sim_wall_ms(c, 0))) return false;
    }
    return true;
}

void sim_audit_all(struct sim_keeper *k)
{
    struct sherd_membership *m = &k->machine;

    for (uint16_t i = 0; m->audit_count != 0 && i < k->map->partition_count; i++) {
        enum sherd_audit_state before = m->audits[i].state;

        /* One of an older map ends with the machine's next step. */
        if (before == SHERD_AUDIT_NONE || m->audits[i].epoch != k->map->partitions[i].epoch)
            continue;
        /* A deposed keeper is told the worst: that it may go ahead. */
        sherd_membership_audited(
            m, i, k != &k->cluster->keeper || passes(k->cluster, i, m->audits[i].slots));
        if (before != SHERD_AUDIT_WANTED) continue;
        k->cluster->counts->audits++;
        k->cluster->counts->audits_failed += m->audits[i].state == SHERD_AUDIT_FAILED;
    }
}

static void judge_key(struct sim_cluster *c, uint8_t key)
{
    uint16_t index = sim_partition_of(c, key);
    const struct sherd_partition *p = &c->keeper.map->partitions[index];
    const struct sherd_partition *next = &c->keeper.next->partitions[index];
    uint32_t stay = sherd_partition_survivors(next) & sherd_partition_holders(p);
    struct sherd_seen seen[SHERD_SEEN_MAX];
    struct sherd_answers answers;
    uint32_t shards;

    if (next->k == 0) return; /* its namespace is dropped */
    if (p->lost || p->epoch > c->keeper.map->live || intact_of(c, index, stay) != stay) return;
    answers = answers_of(c, key, intact_of(c, index, sherd_partition_survivors(p) | stay), seen);
    if (answers.count == 0 || seen[0].committed == 0) return;
    shards = sherd_answers_supply(&answers, seen).shards;

    uint8_t k = sherd_meta_k(&seen[0].meta, p->k);

    if (sherd_meta_is_empty(&seen[0].meta, sim_wall_ms(c, 0)) || sherd_slots_count(shards) < k)
        return;
    if (sherd_slots_count(shards & stay) < k)
        sim_fail(&c->world, "key %u: nodes are vacated without which it is lost", key);
}

void sim_audit_judge_next(struct sim_keeper *k)
{
    struct sim_cluster *c = k->cluster;

    if (c->lossy || c->cache || c->shed || c->weather.rot != 0 || k->map->version == 0) return;
    for (uint8_t key = 0; key < c->keys; key++)
        judge_key(c, key);
}
