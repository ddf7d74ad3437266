#include "tests/simulation/actors/keeper.h"

#include <stdio.h>
#include <string.h>

#include "coord/membership/takeover.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/lease.h"
#include "tests/simulation/actors/offer.h"
#include "tests/simulation/faults/faults.h"
#include "tests/simulation/faults/losses.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/audit.h"
#include "tests/simulation/scenarios/moves.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/scenarios/straddle.h"
#include "tests/simulation/scenarios/transactions.h"

enum { TICK_US = 40 * SIM_MS, IDLE_TICK_US = 1000 * SIM_MS, HIDDEN_US = 2000 * SIM_MS };
enum { NEEDED_AFTER_MS = SHERD_ALIVE_MS + 200 };

static uint64_t now_ms(const struct sim_keeper *k) { return k->cluster->world.now_us / 1000; }

static struct sherd_envelope envelope(const struct sim_keeper *k)
{
    return (struct sherd_envelope){
        .type = SHERD_REQUESTS, .count = 1, .map_version = k->map->version};
}

static void send_map(struct sim_keeper *k, uint8_t node)
{
    struct sherd_envelope e = envelope(k);
    struct sherd_request r = {.kind = SHERD_SEAL, .shard_frame = -1, .body = k->held->bytes};

    sim_send_request(k->cluster, SIM_KEEPER, node, &e, &r);
}

static void send_live(struct sim_keeper *k, uint8_t node)
{
    struct sherd_envelope e = envelope(k);
    struct sherd_request r = {.kind = SHERD_LIVE, .shard_frame = -1, .since = k->live};

    sim_send_request(k->cluster, SIM_KEEPER, node, &e, &r);
}

static bool is_deposed(const struct sim_keeper *k) { return k != &k->cluster->keeper; }

/* Whether the record is certainly stored. A keeper that is refused steps down. */
static bool store(struct sim_keeper *k, struct sim_record record)
{
    enum sim_swap result = sim_lease_swap(k->cluster, &k->tenure, record);

    if (result == SIM_SWAP_DONE) k->live = record.live;
    if (result != SIM_SWAP_STALE) return result == SIM_SWAP_DONE;
    sim_trace(&k->cluster->world, "keeper of term %u: is refused", (unsigned)k->tenure.term);
    if (is_deposed(k))
        sim_keeper_stop(k);
    else
        sim_faults_stop_keeper(k->cluster);
    return false;
}

/* Others may see the record's map from here on. sim_map_of() fails if it has a twin. */
static bool make_public(struct sim_keeper *k, struct sim_record record)
{
    struct sim_cluster *c = k->cluster;
    const struct sim_map *map = sim_map_of(c, record.bytes);

    if (!map) return false;
    if (c->keeper.file) sim_moves_note_map(c, c->keeper.file->map, map->map);
    c->keeper.file = k->held = map;
    k->is_file_lost = false;
    c->counts->epochs++;
    for (uint16_t i = 0; i < map->map->partition_count; i++) {
        const struct sherd_partition *p = &map->map->partitions[i];
        sim_trace(&c->world,
                  "keeper: map %u live %u: partition %u epoch %u voters %x learners %x "
                  "open %u lost %u salvage %d",
                  (unsigned)map->map->version, (unsigned)map->map->live, i, p->epoch, p->voters,
                  p->learners, p->open_count, p->lost, p->salvage);
    }
    sim_losses_judge_map(c, map->map);
    sim_namespaces_note_map(c, map->map, record.action);
    return true;
}

/* Makes `next` durable. The record keeps the bytes as published: their hash is what the successor
 * names. */
static bool write_next(struct sim_keeper *k, uint8_t action)
{
    size_t size = sherd_map_encoded_max(k->next);
    uint8_t *room = sim_alloc_raw(&k->cluster->world, size);
    struct sim_record record = {
        .bytes = {room, sherd_map_encode(k->next, room, size)},
        .live = k->next->live,
        .action = action,
    };

    SHERD_ASSERT(record.bytes.size != 0 && size <= SIM_MESSAGE_BYTES_MAX - 256);
    return store(k, record) && make_public(k, record);
}

/* Where keepers lose their file, often to a few only: the others get it when they report. */
static void send_maps(struct sim_keeper *k)
{
    struct sim_cluster *c = k->cluster;
    bool to_few = c->weather.keeper_lost && sim_bad_luck(c, 500000);

    for (uint8_t i = 0; i < c->nodes; i++)
        if (!to_few || sim_below(&c->world, c->nodes) == 0) send_map(k, i);
    if (c->config.straddle) sim_straddle_published(c);
    sim_faults_published(c);
}

static void tell_client(void *context, uint64_t map)
{
    struct sim_cluster *c = context;

    if (sim_client_is_running(&c->client[0])) sim_client_take_map(&c->client[0], &c->maps[map]);
}

/* The worst for a drop: one node gets the map, and shows it to others for longer than the record of
 * a transaction stays, but not to the takeover. A client learns of it in the middle of one. */
static void hide_drop(struct sim_keeper *k)
{
    struct sim_cluster *c = k->cluster;
    uint8_t first = (uint8_t)sim_below(&c->world, c->nodes);

    send_map(k, first);
    for (uint8_t node = 0; node < c->nodes; node++)
        sim_network_cut(c, node, SIM_KEEPER,
                        HIDDEN_US + (node == first ? HIDDEN_US : HIDDEN_US / 4));
    sim_faults_stop_keeper(c);
    sim_keeper_lose_file(k);
    if (!c->has_transactions) return;
    sim_transaction_set_all(&c->client[0], 0);
    sim_after(&c->world, sim_below(&c->world, 8 * c->weather.delay_us), tell_client, c,
              c->map_count - 1);
}

static bool publish(struct sim_keeper *k)
{
    bool drops = k->machine.change.action == SHERD_NAMESPACE_DROP;

    k->next->predecessor = k->held ? k->held->hash : 0;
    if (!is_deposed(k)) sim_audit_judge_next(k);
    for (uint16_t i = 0; k->map->version != 0 && i < k->map->partition_count; i++)
        sim_offer_judge_next(k, i);
    if (!write_next(k, (uint8_t)k->machine.change.action)) return false;
    sherd_membership_commit(&k->machine);
    if (drops && k->cluster->weather.keeper_lost && sim_bad_luck(k->cluster, 500000))
        hide_drop(k);
    else
        send_maps(k);
    return true;
}

/* What the keeper's configuration says, before there is a map. */
static void configure(struct sim_keeper *k)
{
    const struct sim_cluster *c = k->cluster;

    memset(k->map, 0, sherd_map_size(c->partitions));
    sherd_map_begin(k->map, c->config.code.k, c->config.code.m, c->default_partitions);
    if (c->config.namespaces) sim_namespaces_make_place(c, k->map);
    if (c->cache) k->map->namespaces.list[0].kind = SHERD_CACHE;
    k->map->namespaces.list[0].min_shards = sim_min_shards(c);
    k->map->node_count = c->nodes;
    for (uint8_t i = 0; i < c->nodes; i++) {
        struct sherd_node *n = &k->map->nodes[i];
        n->id = i;
        n->weight = 1;
        snprintf(n->endpoint, sizeof(n->endpoint), "sim:%u", i);
    }
}

/* Where as many nodes stay away as the code allows, one that is only late must not be marked out
 * as well. weather.c chooses a long vacate_ms there for the same reason. */
static uint32_t needed_after_ms(const struct sim_cluster *c)
{
    if (c->config.host) return SHERD_NEEDED_AFTER_MS;
    if (c->config.reboots) return NEEDED_AFTER_MS;
    return c->plan.away || c->config.seed % 4 == 0 ? 0 : NEEDED_AFTER_MS;
}

/* Begins anew with this map, or none. */
static void take_up(struct sim_keeper *k, const struct sim_map *map)
{
    struct sherd_membership_config config = {
        .vacate_after_ms = k->cluster->vacate_ms,
        .move_after_ms = k->cluster->vacate_ms * (k->cluster->config.seed % 3 == 0 ? 2 : 1),
        .needed_after_ms = needed_after_ms(k->cluster),
        .rebalances = k->cluster->plan.moves,
        .init = !k->file,
        .provisional = k->is_file_lost,
        .cluster = SIM_CLUSTER_ID};

    k->held = map;
    if (map)
        sherd_map_copy(k->map, map->map);
    else
        configure(k);
    if (map && !k->is_file_lost) k->map->live = k->live;
    k->live = k->map->live;
    sherd_membership_init(&k->machine, &config, k->map, k->next);
}

/* The worst for a takeover: who has the newest map is not heard for a while. */
static void hide_newest(struct sim_keeper *k)
{
    struct sim_cluster *c = k->cluster;

    for (uint8_t from = 0; from < c->nodes; from++) {
        if (c->node[from].map != k->file) continue;
        for (uint8_t to = 0; to <= SIM_KEEPER; to++)
            sim_network_cut(c, from, to, HIDDEN_US);
    }
}

/* All cuts end, but the keeper's: the nodes meet the missed map before the fence. */
static void hide_fence(struct sim_keeper *k)
{
    struct sim_cluster *c = k->cluster;

    memset(c->network.cut_until_us, 0, sizeof(c->network.cut_until_us));
    for (uint8_t to = 0; to < c->nodes; to++)
        sim_network_cut(c, SIM_KEEPER, to, sim_below(&c->world, HIDDEN_US));
}

static bool fence(struct sim_keeper *k)
{
    if (k->held != k->file && sim_bad_luck(k->cluster, 500000)) hide_fence(k);
    k->cluster->counts->takeovers++;
    k->cluster->counts->takeovers_behind += k->held != k->file;
    sherd_map_copy(k->next, k->held->map);
    sherd_takeover_fence(k->next, k->held->hash);
    if (!write_next(k, 0)) return false;
    take_up(k, k->file);
    send_maps(k);
    return true;
}

static bool announce(struct sim_keeper *k)
{
    if (!store(k, (struct sim_record){.bytes = k->held->bytes, .live = k->map->live})) return false;
    sim_trace(&k->cluster->world, "keeper: live %u", (unsigned)k->live);
    for (uint8_t i = 0; i < k->cluster->nodes; i++)
        send_live(k, i);
    return true;
}

/* As sherd_keeper_authority_step(): whether something was made durable. */
static bool step(struct sim_keeper *k)
{
    if (!k->is_file_lost && k->live < k->map->live) return announce(k);
    sim_audit_all(k);
    sim_moves_tell_keeper(k);
    switch (sherd_membership_step(&k->machine, now_ms(k))) {
    case SHERD_MEMBERSHIP_PUBLISH: return publish(k);
    case SHERD_MEMBERSHIP_LIVE: return announce(k);
    case SHERD_MEMBERSHIP_FENCE: return fence(k);
    default: return false;
    }
}

static bool is_running(const struct sim_keeper *k)
{
    return k->up && k->slow_until_us <= k->cluster->world.now_us;
}

static void think(struct sim_keeper *k)
{
    if (!is_running(k)) return;
    if (k->cluster->calm && !k->cluster->accepts_no_loss)
        sherd_membership_accept_loss(&k->machine); /* an operator comes */
    while (step(k) && is_running(k) && !k->cluster->world.failed) {
    }
}

static void tick(void *context, uint64_t started)
{
    struct sim_keeper *k = context;

    if (!k->up || k->started != started) return;
    think(k);
    sim_after(&k->cluster->world, k->cluster->idle ? IDLE_TICK_US : TICK_US, tick, k, started);
}

static void allocate_maps(struct sim_keeper *k)
{
    size_t size = sherd_map_size(k->cluster->partitions);

    if (k->map) return;
    k->map = sim_alloc(&k->cluster->world, size);
    k->next = sim_alloc(&k->cluster->world, size);
}

/* The record may hold a map that the predecessor took for unwritten. It must hold no older one. */
static void inherit(struct sim_keeper *k, struct sim_record record)
{
    struct sim_cluster *c = k->cluster;
    uint64_t version = sherd_map_peek_version(record.bytes);

    if (version < k->file->map->version ||
        (version == k->file->map->version && record.live < k->live))
        sim_fail(&c->world, "the keeper's record has gone back to map %u", (unsigned)version);
    k->live = record.live;
    if (sherd_map_hash(record.bytes) == k->file->hash) return;
    c->counts->inherited++;
    make_public(k, record);
}

void sim_keeper_start(struct sim_keeper *k)
{
    struct sim_record record = sim_lease_acquire(k->cluster, &k->tenure);

    allocate_maps(k);
    if (record.bytes.data) inherit(k, record);
    take_up(k, k->is_file_lost ? NULL : k->file);
    k->up = true;
    k->slow_until_us = 0;
    tick(k, ++k->started);
}

void sim_keeper_stop(struct sim_keeper *k) { k->up = false; }

/* Deposed keepers */

/* It may have been paused between a swap and the messages that follow it. */
static void wake(void *context, uint64_t started)
{
    struct sim_keeper *k = context;

    if (!k->up || k->started != started) return;
    for (uint8_t node = 0; node < k->cluster->nodes; node++) {
        send_map(k, node);
        if (k->live != 0) send_live(k, node);
    }
    tick(k, started);
}

static void notice_loss(void *context, uint64_t started)
{
    struct sim_keeper *k = context;

    if (k->started == started) sim_keeper_stop(k);
}

static void copy_keeper(struct sim_keeper *to, const struct sim_keeper *from)
{
    to->cluster = from->cluster;
    allocate_maps(to);

    struct sherd_map *map = to->map, *next = to->next;
    /* There is room for many more members than a schedule has. */
    memcpy(to, from, offsetof(struct sim_keeper, machine.members));
    memcpy(to->machine.members, from->machine.members,
           from->cluster->nodes * sizeof(from->machine.members[0]));
    to->machine.moves.is_planned = false;
    to->map = to->machine.map = map;
    to->next = to->machine.next = next;
    sherd_map_copy(map, from->map);
}

void sim_keeper_depose(struct sim_cluster *c, uint64_t pause_us, uint64_t life_us)
{
    struct sim_keeper *old = &c->deposed[c->keeper.tenure.term % SIM_DEPOSED_MAX];

    c->counts->deposed++;
    copy_keeper(old, &c->keeper);
    old->hears = old->hears_alone = 0;
    for (uint8_t node = 0; node < c->nodes; node++) {
        uint64_t choice = sim_below(&c->world, 4); /* 0: it reports to the successor only */

        old->hears |= (uint32_t)(choice != 0) << node;
        old->hears_alone |= (uint32_t)(choice == 1) << node;
    }
    old->slow_until_us = c->world.now_us + pause_us;
    sim_trace(&c->world, "keeper of term %u: is deposed, and wakes after %u us",
              (unsigned)old->tenure.term, (unsigned)pause_us);
    sim_keeper_stop(&c->keeper);
    sim_after(&c->world, pause_us, wake, old, old->started);
    sim_after(&c->world, pause_us + life_us, notice_loss, old, old->started);
}

void sim_keeper_end_deposed(struct sim_cluster *c)
{
    for (size_t i = 0; i < SIM_DEPOSED_MAX; i++)
        sim_keeper_stop(&c->deposed[i]);
}

/* The loss of the record */

static bool is_any_orphan(const struct sim_keeper *k)
{
    for (const struct sim_node *n = k->cluster->node; n < k->cluster->node + k->cluster->nodes; n++)
        if (!sherd_map_descends(k->file->map, n->all.term, n->all.version)) return true;
    return false;
}

void sim_keeper_lose_file(struct sim_keeper *k)
{
    k->cluster->counts->keeper_lost++;
    sim_trace(&k->cluster->world, "keeper: loses its file");
    k->lost_start = k->started;
    k->may_hang = k->is_file_lost || sherd_map_is_fence(k->file->map) || is_any_orphan(k);
    k->is_file_lost = true;
    sim_lease_lose(k->cluster);
    sim_keeper_end_deposed(k->cluster);
    if (sim_chance(&k->cluster->world, 300000)) hide_newest(k);
}

/* An operator removes a store when `status` tells him to; to end a takeover he must not have to. */
static bool may_wipe_orphan(const struct sim_keeper *k)
{
    if (!k->cluster->calm) return false;
    return !sherd_takeover_is_under_way(&k->machine) || k->may_hang || k->cluster->lossy;
}

/* Of a node that was not heard: the keeper takes its map, or an operator sees to it. */
static void look_at_map(struct sim_keeper *k, const struct sim_node *n)
{
    if (k->is_file_lost && n->all.version > k->map->version) {
        sim_trace(&k->cluster->world, "keeper: takes map %u", (unsigned)n->all.version);
        SHERD_ASSERT(sherd_takeover_is_sound(n->map->map));
        take_up(k, n->map);
    } else if (may_wipe_orphan(k) && !sherd_map_descends(k->map, n->all.term, n->all.version)) {
        sim_faults_wipe_orphan(k->cluster, n->id);
    }
}

/* Heartbeats */

static bool is_news(struct sim_keeper *k, const struct sherd_report *report)
{
    struct sherd_report *last = &k->last[report->node];
    bool is_same = last->incarnation == report->incarnation &&
                   last->map_version == report->map_version && last->live == report->live &&
                   memcmp(last->rebuilt, report->rebuilt, sizeof(last->rebuilt)) == 0 &&
                   memcmp(last->scanned, report->scanned, sizeof(last->scanned)) == 0 &&
                   memcmp(last->was_rebuilt, report->was_rebuilt, sizeof(last->was_rebuilt)) == 0 &&
                   memcmp(last->forgotten, report->forgotten, sizeof(last->forgotten)) == 0 &&
                   memcmp(last->frozen, report->frozen, sizeof(last->frozen)) == 0;

    *last = *report;
    return !is_same;
}

/* The stores of simulated nodes have no size, so each is under pressure in one second of four. */
static uint8_t pressed_tiers(const struct sim_keeper *k, uint8_t node)
{
    return (now_ms(k) / 1000 + node) % 4 == 0 ? 1U << SHERD_TIER_DISK : 0;
}

static void hear(struct sim_keeper *k, uint8_t from, struct sherd_bytes frame)
{
    struct sherd_wire_reader in;
    struct sherd_envelope e;
    struct sherd_request r;
    struct sherd_report report;

    if (!is_running(k)) return;
    k->cluster->counts->deposed_heard += is_deposed(k);
    if (sherd_wire_open(&in, &frame, 1, &e) < 0 || e.type != SHERD_REQUESTS) return;
    if (sherd_wire_next_request(&in, &r) < 0 || r.kind != SHERD_HEARTBEAT ||
        sherd_report_decode(r.body, &report) < 0) {
        sim_fail(&k->cluster->world, "the keeper cannot read a heartbeat");
        return;
    }
    report.pressed_tiers = pressed_tiers(k, from);
    if (!sherd_membership_hear(&k->machine, &report, now_ms(k))) {
        sim_trace(&k->cluster->world, "keeper: does not hear node %u", from);
        look_at_map(k, &k->cluster->node[from]);
        return;
    }
    if (is_news(k, &report)) think(k); /* else the next tick will do */
    if (k->map->version == 0) return;
    if (report.map_version < k->map->version)
        send_map(k, from);
    else if (report.live < k->live)
        send_live(k, from);
}

void sim_keeper_receive(struct sim_cluster *c, uint8_t from, struct sherd_bytes frame)
{
    for (struct sim_keeper *old = c->deposed; old < c->deposed + SIM_DEPOSED_MAX; old++) {
        if (!old->up || !(old->hears >> from & 1)) continue;
        hear(old, from, frame);
        if (old->hears_alone >> from & 1) return;
    }
    hear(&c->keeper, from, frame);
}
