#include "tests/simulation/actors/collector.h"

#include "tests/simulation/actors/engine.h"
#include "tests/simulation/network.h"

enum { PATIENCE_US = 300 * SIM_MS, LEFTOVER_ODDS = 16 };

static bool has_pause(const struct sim_cluster *c) { return c->config.seed % 3 == 0; }

static void send_to_voters(struct sim_node *n, uint8_t key, enum sherd_message_kind kind)
{
    struct sim_cluster *c = n->cluster;
    const struct sim_forget *f = &n->forgets[key];
    uint16_t index = sim_partition_of(c, key);
    const struct sherd_partition *p = &n->map->map->partitions[index];
    uint8_t room[256];
    struct sherd_writer_buffer items = {room, 0, sizeof(room)};
    int rc = sherd_wire_put_item(&items, sim_key_bytes(c, key), &f->tombstone, 1);
    struct sherd_request r = {
        .id = kind == SHERD_CONFIRM ? f->id : 0,
        .kind = (uint8_t)kind,
        .epoch = f->epoch,
        .partition = index,
        .since = f->number,
        .body = {items.data, items.size},
        .shard_frame = -1
    };

    SHERD_ASSERT(rc == 0);
    for (uint32_t rest = p->epoch == f->epoch ? p->voters : 0; rest; rest &= rest - 1) {
        r.slot = sherd_slots_first(rest);

        struct sherd_envelope e = sim_client_envelope(&n->daemon, (uint8_t)p->node[r.slot]);
        sim_send_request(c, n->daemon.address, (uint8_t)p->node[r.slot], &e, &r);
    }
}

/* As server/upkeep/scan.c. Each tick has a chance, which stands for the pause. */
static void tidy(struct sim_node *n, uint8_t key)
{
    struct sim_cluster *c = n->cluster;
    struct sherd_partition_state *mine = &n->states[sim_partition_of(c, key)];
    struct sherd_record *record = &n->cells[key].record;
    struct sherd_participant_env env;

    if (!sherd_record_has_bounds(record) || mine->incarnation == 0 ||
        sherd_partition_state_is_frozen(mine) || n->full_until_us > c->world.now_us ||
        sim_below(&c->world, 4) != 0)
        return;
    if (record->count == 0 &&
        sherd_pause_ms(&n->pause, c->world.now_us / SIM_MS) == SHERD_COLLECT_PAUSE_MS)
        sherd_collect_raise_floor(mine, sim_key_bytes(c, key),
                                  sherd_ballot_max(record->promised, record->refused),
                                  sim_wall_ms(c, n->skew_ms));
    sherd_collect_fill_env(mine, sim_key_bytes(c, key), &env);
    sherd_record_tidy(record, env.floor);
}

static void finish_round(struct sim_node *n, uint8_t key)
{
    struct sim_forget *f = &n->forgets[key];

    if (f->unconfirmed == 0) send_to_voters(n, key, SHERD_FORGET);
    f->active = false;
}

void sim_collector_look(struct sim_node *n, uint8_t key)
{
    struct sim_cluster *c = n->cluster;
    struct sim_forget *f = &n->forgets[key];
    uint16_t index = sim_partition_of(c, key);
    const struct sherd_partition_state *mine = &n->states[index];
    struct sherd_entry tombstone;

    tidy(n, key);
    if (f->active) {
        if (c->world.now_us >= f->due_us) finish_round(n, key);
        return;
    }
    if (!mine->voter || !mine->clean ||
        !sherd_collect_is_due(sim_key_bytes(c, key), &n->cells[key].record,
                              sim_wall_ms(c, n->skew_ms), &tombstone))
        return;
    if (sherd_slots_first(mine->holders) != mine->slot &&
        (c->calm || sim_below(&c->world, LEFTOVER_ODDS) != 0))
        return;
    *f = (struct sim_forget){.active = true,
                             .id = ++n->daemon.tag << 16,
                             .due_us = c->world.now_us + PATIENCE_US,
                             .epoch = mine->epoch,
                             .number = mine->collection.fence.confirmed + 1,
                             .unconfirmed = n->map->map->partitions[index].voters,
                             .tombstone = tombstone};
    send_to_voters(n, key, SHERD_CONFIRM);
}

static void on_confirmed(struct sim_node *n, uint8_t key, const struct sherd_answer *a)
{
    struct sim_cluster *c = n->cluster;
    struct sim_forget *f = &n->forgets[key];
    struct sherd_bytes_reader body = sherd_bytes_read(a->body);
    uint32_t pause_ms = sherd_bytes_take_u32(&body);

    if (sherd_bytes_take_u8(&body) != 1 || !sherd_slots_has(f->unconfirmed, a->slot)) return;
    f->unconfirmed &= ~sherd_slot(a->slot);
    if (pause_ms > f->pause_ms) f->pause_ms = pause_ms;
    if (f->unconfirmed != 0) return;
    if (has_pause(c))
        f->due_us = c->world.now_us + (uint64_t)f->pause_ms * SIM_MS;
    else
        finish_round(n, key);
}

void sim_collector_answer(struct sim_node *n, const struct sherd_answer *a)
{
    for (uint8_t key = 0; key < n->cluster->names; key++)
        if (a->kind == SHERD_PAGE && n->forgets[key].active && n->forgets[key].id == a->id)
            on_confirmed(n, key, a);
}
