#include "tests/simulation/actors/daemon.h"

#include <string.h>

#include "coord/map/retained.h"
#include "coord/map/stand_in.h"
#include "coord/operation/rebuild.h"
#include "server/store/summary.h"
#include "tests/simulation/actors/collector.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/load.h"
#include "tests/simulation/actors/node.h"
#include "tests/simulation/actors/offer.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/expiry.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/scenarios/transactions.h"
#include "tests/simulation/scenarios/uploads.h"

enum {
    TIMEOUT_US = 2000 * SIM_MS,
    LIST_PATIENCE_US = 300 * SIM_MS,
    REPAIR_AGAIN_US = 500 * SIM_MS,
};

enum task { TASK_SWEEP, TASK_REPAIR, TASK_JOB, TASK_SHED };

static void set_bit(uint8_t *bits, uint16_t i) { bits[i / 8] |= (uint8_t)(1u << i % 8); }

static bool bit_of(const uint8_t *bits, uint16_t i) { return bits[i / 8] >> i % 8 & 1; }

static struct sim_node *node_of(struct sim_client *daemon)
{
    return &daemon->cluster->node[daemon->address - SIM_DAEMON];
}

static bool is_busy(const struct sim_node *n, uint8_t key)
{
    for (const struct sim_op *o = n->daemon.ops; o; o = o->next)
        if (o->key == key) return true;
    return false;
}

/* ---- rebuild and scan ---- */

static const struct sherd_partition *partition_of(const struct sim_node *n, uint16_t index)
{
    return &n->map->map->partitions[index];
}

static bool is_current(const struct sim_node *n, uint16_t index)
{
    const struct sim_job *job = &n->jobs[index];

    return job->epoch == n->states[index].epoch && job->incarnation == n->states[index].incarnation;
}

static void end_job(struct sim_node *n, uint16_t index, bool good)
{
    struct sim_job *job = &n->jobs[index];

    sim_trace(&n->cluster->world, "node %u: %s of partition %u, epoch %u: %s", n->id,
              job->scan ? "scan" : "rebuild", index, job->epoch, good ? "done" : "failed");
    job->active = false;
    if (!good || !is_current(n, index))
        return; /* as server/recovery/sealed.c: a SEAL may have come */
    set_bit(job->scan ? n->scanned : n->rebuilt, index);
    if (!job->scan) set_bit(n->was_rebuilt, index);
    sim_node_report(n);
}

/* Whether the lists heard name every key that may have a value: as many as show freshness. */
static bool lists_suffice(const struct sim_node *n, uint16_t index)
{
    const struct sherd_partition *p = partition_of(n, index);
    const struct sim_job *job = &n->jobs[index];

    if (job->scan && (p->voters & ~job->listed) != 0) return false;
    if (!sherd_slots_has(job->listed, n->states[index].slot)) return false;
    if (job->salvage) return sherd_choose_meets_all_writes(p, job->listed);
    return sherd_choose_is_absent(p, job->listed, 0);
}

static void go_on(struct sim_node *n, uint16_t index);

/* A scan is only good when everybody who has room holds the key; a rebuild, when this node does. */
static bool is_key_done(const struct sim_op *o, const struct sim_node *n, uint16_t index)
{
    const struct sim_job *job = &n->jobs[index];
    const struct sherd_partition_state *mine = &n->states[index];

    if (!o->op.partition || o->op.partition->epoch != job->epoch) return false;
    if (o->op.outcome == SHERD_OK || (job->scan && o->op.outcome == SHERD_FULL)) return true;
    if (job->tries >> o->key & 1) return true;
    return !job->scan && sherd_slots_has(o->op.held, mine->slot);
}

static void on_job_op(struct sim_op *o)
{
    struct sim_node *n = node_of(o->client);
    uint16_t index = sim_partition_of(n->cluster, o->key);
    struct sim_job *job = &n->jobs[index];

    if (!o->over || !job->active || !job->running) return;
    job->running = false;
    if (!is_key_done(o, n, index)) {
        end_job(n, index, false);
        return;
    }
    if (job->scan && o->op.outcome == SHERD_FULL) n->cells[o->key].repair = true; /* a catch-up */
    job->keys &= ~(UINT32_C(1) << o->key);
    go_on(n, index);
}

static void go_on(struct sim_node *n, uint16_t index)
{
    struct sim_job *job = &n->jobs[index];

    if (job->discarding != 0) return;
    if (job->keys == 0) {
        end_job(n, index, true);
        return;
    }
    uint8_t key = (uint8_t)__builtin_ctz(job->keys);
    struct sim_op *o = sim_op_new(&n->daemon, SHERD_GOAL_REPAIR, key, TIMEOUT_US);
    o->op.only_voters = job->scan;
    o->task = TASK_JOB;
    o->done = on_job_op;
    job->running = true;
    sim_op_submit(o);
}

static void start_job(struct sim_node *n, uint16_t index, bool scan)
{
    struct sim_client *cl = &n->daemon;
    const struct sherd_partition *p = partition_of(n, index);
    struct sim_job *job = &n->jobs[index];

    *job = (struct sim_job){.active = true,
                            .scan = scan,
                            .salvage = p->salvage,
                            .epoch = p->epoch,
                            .incarnation = n->states[index].incarnation,
                            .id = ++cl->tag << 16,
                            .asked = p->voters | sherd_slot(n->states[index].slot),
                            .give_up_us = n->cluster->world.now_us + LIST_PATIENCE_US};
    for (uint32_t rest = job->asked; rest; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        struct sherd_request r = {.id = job->id,
                                  .kind = SHERD_LIST,
                                  .flags = job->salvage ? SHERD_SALVAGING : 0,
                                  .slot = slot,
                                  .epoch = p->epoch,
                                  .partition = index,
                                  .limit = 1024,
                                  .shard_frame = -1};
        struct sherd_envelope e = sim_client_envelope(cl, (uint8_t)p->node[slot]);
        sim_send_request(n->cluster, cl->address, (uint8_t)p->node[slot], &e, &r);
    }
}

/* The answers are told apart by the low bits of their ids, since the network may repeat them. */
static void discard_stale(struct sim_node *n, uint16_t index, uint8_t key)
{
    struct sim_job *job = &n->jobs[index];
    const struct sherd_answers *a = &n->cells[key].listed;
    uint8_t slot = n->states[index].slot;

    for (const struct sherd_seen *seen = a->seen; seen < a->seen + a->count; seen++) {
        if (!sherd_rebuild_is_stale(partition_of(n, index), a, seen, slot)) continue;
        if (job->discarding == UINT32_MAX) job->listed = 0; /* the next job does the rest */
        if (job->discarding == UINT32_MAX) return;

        unsigned number = sherd_slots_count(job->discarding);
        struct sherd_request r = {.id = job->id | (number + 1),
                                  .kind = SHERD_DISCARD,
                                  .flags = job->salvage ? SHERD_SALVAGING : 0,
                                  .slot = slot,
                                  .epoch = job->epoch,
                                  .ballot = seen->ballot,
                                  .key = sim_key_bytes(n->cluster, key),
                                  .shard_frame = -1};
        struct sherd_envelope e = sim_client_envelope(&n->daemon, n->id);

        job->discarding |= UINT32_C(1) << number;
        sim_send_request(n->cluster, n->daemon.address, n->id, &e, &r);
    }
}

static void on_discarded(struct sim_node *n, uint16_t index, const struct sherd_answer *a)
{
    struct sim_job *job = &n->jobs[index];
    uint32_t bit = UINT32_C(1) << ((a->id & UINT16_MAX) - 1);

    if (a->kind != SHERD_ACK || !(job->discarding & bit) || job->listed == 0) return;
    job->discarding &= ~bit;
    go_on(n, index);
}

/* As server/recovery/pass.c, but a learner gets its shard by a repair. */
static void choose_keys(struct sim_node *n, uint16_t index)
{
    struct sim_job *job = &n->jobs[index];
    uint64_t wall_ms = sim_wall_ms(n->cluster, n->skew_ms);

    for (uint32_t rest = job->shown; rest != 0; rest &= rest - 1) {
        uint8_t key = (uint8_t)__builtin_ctz(rest);
        struct sherd_answers *listed = &n->cells[key].listed;
        const struct sherd_seen *complete = NULL;
        enum sherd_rebuild_need need = SHERD_REBUILD_REPAIR;

        listed->heard = job->listed;
        if (!job->scan) discard_stale(n, index, key);
        if (job->salvage) continue;
        if (!job->scan)
            need = sherd_rebuild_need_of(partition_of(n, index), listed, wall_ms, &complete);
        if (need != SHERD_REBUILD_NOTHING) job->keys |= UINT32_C(1) << key;
        if (need == SHERD_REBUILD_TRY) job->tries |= UINT32_C(1) << key;
    }
}

/* All lists came, or the rest will not. */
static void begin_keys(struct sim_node *n, uint16_t index)
{
    struct sim_job *job = &n->jobs[index];

    if (!lists_suffice(n, index)) {
        job->active = false;
        return;
    }
    choose_keys(n, index);
    go_on(n, index);
}

static void on_page(struct sim_node *n, uint16_t index, const struct sherd_answer *a)
{
    struct sim_job *job = &n->jobs[index];
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes name;
    uint8_t count = 0;
    size_t at = 0;

    if (a->kind != SHERD_PAGE || a->epoch != job->epoch || job->keys || job->running ||
        job->discarding)
        return;
    if (sherd_slots_has(job->listed, a->slot)) return;
    job->listed |= sherd_slot(a->slot);
    while (sherd_wire_next_item(a->body, &at, &name, entries, &count) == 0) {
        int key = sim_key_of(n->cluster, name);
        struct sim_cell *cell = &n->cells[key];

        if (!(job->shown >> key & 1)) cell->listed = sherd_answers_in(cell->seen, SHERD_SEEN_MAX);
        job->shown |= UINT32_C(1) << key;
        sherd_answers_add(&cell->listed, a->slot, entries, count);
    }
    if ((job->asked & ~job->listed) == 0) begin_keys(n, index);
}

void sim_daemon_answer(struct sim_client *daemon, const struct sherd_answer *a)
{
    struct sim_node *n = node_of(daemon);

    sim_collector_answer(n, a);
    for (uint16_t i = 0; i < n->cluster->partitions; i++) {
        if (!n->jobs[i].active || n->jobs[i].id >> 16 != a->id >> 16) continue;
        if (n->jobs[i].id == a->id)
            on_page(n, i, a);
        else
            on_discarded(n, i, a);
    }
}

static void look_at_job(struct sim_node *n, uint16_t index)
{
    struct sim_job *job = &n->jobs[index];

    if (!is_current(n, index)) {
        job->active = false;
        return;
    }
    if (job->running || n->cluster->world.now_us < job->give_up_us) return;
    if (job->discarding != 0)
        job->active = false;
    else
        begin_keys(n, index);
}

static void look_for_job(struct sim_node *n, uint16_t index)
{
    const struct sherd_partition_state *mine = &n->states[index];
    const struct sherd_partition *p = partition_of(n, index);
    bool learner =
        mine->incarnation != 0 && sherd_slots_has(sherd_partition_rebuilders(p), mine->slot);
    bool scanner =
        mine->voter && sherd_partition_needs_scan(p) && sherd_slots_first(p->voters) == mine->slot;

    if ((mine->lost && !mine->salvage) || mine->epoch > n->all.live) return;
    if (mine->salvage && !(learner && (mine->retained & SHERD_RETAINED_WHOLE))) return;
    learner = learner && !bit_of(n->rebuilt, index);
    scanner = scanner && !bit_of(n->scanned, index);
    if (!learner && !scanner) return;
    start_job(n, index, scanner);
}

/* ---- catch-up ---- */

/* Notes the keys that a listing of this voter would show to need a repair. */
static void witness(struct sim_catch_up *u, const struct sim_node *voter, uint8_t key)
{
    const struct sherd_record *record = &voter->cells[key].record;
    const struct sherd_entry *e = record->count ? &record->entries[record->count - 1] : NULL;
    struct sherd_ballot newest = e ? e->ballot : SHERD_BALLOT_ZERO;
    uint64_t wall_ms = sim_wall_ms(voter->cluster, voter->skew_ms);
    bool is_whole =
        !e || (e->committed && (e->has_shard || sherd_meta_is_empty(&e->meta, wall_ms)));

    if (u->heard == 0) u->newest[key] = newest;
    if (!is_whole || !sherd_ballot_equal(u->newest[key], newest)) u->uneven |= UINT32_C(1) << key;
}

/* Reads the summary of the next voter, if that one would answer. One is read in each tick, so
 * writes and faults fall between the summaries of a round. */
static void read_summary(struct sim_node *n, uint16_t index)
{
    struct sim_cluster *c = n->cluster;
    struct sim_catch_up *u = &n->catch_ups[index];
    const struct sherd_partition *p = partition_of(n, index);
    uint8_t slot = sherd_slots_first(p->voters & ~u->heard);
    struct sim_node *voter = &c->node[p->node[slot]];
    struct sherd_request r = {.kind = SHERD_LIST,
                              .what = SHERD_LIST_DIGEST,
                              .slot = slot,
                              .epoch = u->epoch,
                              .partition = index};
    struct sherd_summary summary = {0};

    if (!voter->up || c->network.cut_until_us[voter->id][n->id] > c->world.now_us ||
        sherd_partitions_check_request(&voter->all, &r) != SHERD_REASON_NONE)
        return;
    for (uint8_t key = 0; key < c->names; key++) {
        if (sim_partition_of(c, key) != index) continue;
        sherd_summary_count(&summary, sim_key_bytes(c, key), &voter->cells[key].record, 1);
        witness(u, voter, key);
    }

    struct sherd_digest digest = {.count = summary.unsettled, .sum = summary.sum};

    if (u->heard == 0) u->first = digest;
    if (!sherd_digest_summaries_agree(u->first, digest)) u->differs = true;
    u->heard |= sherd_slot(slot);
}

/* The old repair list stands for what a listing would find. After an agreement it is gone for good,
 * and the end of the schedule shows whether a repair is missing. */
static void end_catch_up(struct sim_node *n, uint16_t index, bool has_agreed)
{
    struct sim_cluster *c = n->cluster;
    struct sim_catch_up *u = &n->catch_ups[index];

    u->is_over = true;
    if (has_agreed && u->uneven != 0)
        sim_fail(&c->world, "node %u skips the catch-up of key %d, which needs a repair", n->id,
                 __builtin_ctz(u->uneven));
    for (uint8_t key = 0; key < c->names; key++) {
        struct sim_cell *cell = &n->cells[key];

        if (sim_partition_of(c, key) != index || !cell->was_on_list) continue;
        cell->was_on_list = false;
        cell->repair = cell->repair || !has_agreed;
        c->counts->spared += has_agreed;
    }
}

/* As server/recovery/catch_up/agreement.c, with one round. */
static void look_at_catch_up(struct sim_node *n, uint16_t index)
{
    struct sim_catch_up *u = &n->catch_ups[index];
    const struct sherd_partition *p = partition_of(n, index);

    if (!n->states[index].voter || n->states[index].lost) {
        end_catch_up(n, index, false);
        return;
    }
    if (u->epoch != p->epoch) *u = (struct sim_catch_up){.epoch = p->epoch};
    read_summary(n, index);
    if (u->heard != p->voters) return;
    sim_trace(&n->cluster->world, "node %u: the summaries of partition %u %s", n->id, index,
              u->differs ? "differ" : "agree");
    n->cluster->counts->catch_ups++;
    n->cluster->counts->agreed += !u->differs;
    end_catch_up(n, index, !u->differs);
}

/* A node that has no map yet holds nothing, and a restarted one has lost its repair list. */
static void begin_catch_ups(struct sim_node *n)
{
    for (uint16_t i = 0; i < SIM_PARTITIONS_MAX; i++)
        n->catch_ups[i] = (struct sim_catch_up){.is_over = !n->map};
    for (uint8_t key = 0; n->map && key < n->cluster->names; key++) {
        struct sim_cell *cell = &n->cells[key];

        cell->was_on_list = cell->was_on_list || cell->repair;
        cell->repair = false;
    }
}

/* ---- sweep and repair list ---- */

static void on_task(struct sim_op *o)
{
    struct sim_node *n = node_of(o->client);
    struct sim_cell *cell = &n->cells[o->key];

    if (!o->over) return;
    sim_trace(&n->cluster->world, "node %u: %s of key %u: %s", n->id,
              o->task == TASK_SWEEP ? "sweep" : (o->task == TASK_SHED ? "shed" : "repair"), o->key,
              sherd_outcome_name(o->op.outcome));
    if (o->task != TASK_REPAIR) return;
    if (o->op.outcome != SHERD_OK && !sim_node_knows_dropped(n, o->key)) cell->repair = true;
    cell->repair_at_us = n->cluster->world.now_us + REPAIR_AGAIN_US;
}

static void start_task(struct sim_node *n, uint8_t key, enum task task)
{
    enum sherd_goal goal = task == TASK_SWEEP ? SHERD_GOAL_FINISH : SHERD_GOAL_REPAIR;
    uint64_t timeout_us = task == TASK_SWEEP ? SHERD_SWEEP_TIMEOUT_MS * SIM_MS : TIMEOUT_US;
    struct sim_op *o = sim_op_new(&n->daemon, goal, key, timeout_us);

    if (task == TASK_SWEEP && n->cells[key].is_asked) {
        n->cells[key].is_asked = false;
        n->cluster->counts->settles++;
        o->op.is_asked = true;
    }
    o->task = (uint8_t)task;
    o->done = on_task;
    sim_op_submit(o);
}

/* The committed value that is all this node has of the key; NULL: there is more, or less. */
static const struct sherd_entry *value_of(const struct sim_node *n, uint8_t key)
{
    const struct sherd_record *record = &n->cells[key].record;
    const struct sherd_entry *e = &record->entries[0];

    return record->count == 1 && e->committed &&
                   !sherd_meta_is_empty(&e->meta, sim_wall_ms(n->cluster, n->skew_ms))
               ? e
               : NULL;
}

/* The holder of the lowest slot may let the parity of the key's value go; whether it began to. In
 * stores, too: what is lost by that is LOST there. */
static bool try_shed(struct sim_node *n, uint8_t key)
{
    struct sim_cluster *c = n->cluster;
    const struct sherd_partition_state *mine = &n->states[sim_partition_of(c, key)];
    const struct sherd_entry *e = value_of(n, key);

    if (!e || sherd_slots_first(mine->holders) != mine->slot || !sim_bad_luck(c, c->weather.shed))
        return false;
    struct sim_op *o = sim_op_new(&n->daemon, SHERD_GOAL_SHED, key, TIMEOUT_US);
    o->op.expected = e->version;
    o->task = TASK_SHED;
    o->done = on_task;
    sim_op_submit(o);
    return true;
}

/* As server/cache/eviction.c, but any holder may: the newest committed value that it has a shard
 * of, also one that has expired. Whether it began to. */
static bool try_evict(struct sim_node *n, uint8_t key)
{
    struct sim_cluster *c = n->cluster;
    const struct sherd_entry *e = sherd_record_newest_committed(&n->cells[key].record);

    if (!c->config.full_cache || !sim_bad_luck(c, c->weather.evict)) return false;
    return e && e->has_shard && sim_load_evict(&n->daemon, key, e, TIMEOUT_US);
}

/* Who has room again misses what it shed. */
static bool lacks_shard(const struct sim_node *n, uint8_t key)
{
    const struct sherd_entry *e = value_of(n, key);

    return n->cluster->calm && e && !e->has_shard;
}

/* As server/upkeep/scan.c. */
static bool can_recode(const struct sim_node *n, uint8_t key)
{
    const struct sherd_entry *e = value_of(n, key);

    return e && e->meta.k != 0 && n->states[sim_partition_of(n->cluster, key)].has_all_voters;
}

/* A mark that is set while it runs is for another one: it may have passed by what is missing then.
 */
static void start_repair(struct sim_node *n, uint8_t key)
{
    n->cells[key].repair = false;
    start_task(n, key, TASK_REPAIR);
}

/* PROTOCOL 5: an undecided entry older than 2 s + slot * 200 ms. */
static bool is_due(const struct sim_node *n, uint8_t key)
{
    const struct sherd_partition_state *mine = &n->states[sim_partition_of(n->cluster, key)];
    const struct sherd_record *record = &n->cells[key].record;
    uint64_t wall_ms = sim_wall_ms(n->cluster, n->skew_ms);

    for (uint8_t i = 0; i < record->count; i++) {
        uint64_t age_ms = sherd_clock_wall_ms(record->entries[i].ballot.clock) +
                          SHERD_SWEEP_AFTER_MS + mine->slot * (uint64_t)SHERD_SWEEP_PER_SLOT_MS;
        bool is_of_future = sherd_ballot_is_ahead(record->entries[i].ballot, wall_ms);
        if (!record->entries[i].committed && (age_ms < wall_ms || is_of_future)) return true;
    }
    return false;
}

/* As server/recovery/heartbeat.c. */
static void look_at_peer(struct sim_node *n)
{
    struct sim_cluster *c = n->cluster;
    const struct sim_node *peer = &c->node[sim_below(&c->world, c->nodes)];
    struct sherd_envelope e = {.type = SHERD_REQUESTS, .count = 1};
    struct sherd_request r = {.kind = SHERD_SEAL, .shard_frame = -1};

    if (!peer->up || !peer->map || c->network.cut_until_us[peer->id][n->id] > c->world.now_us)
        return;
    sim_client_take_map(&n->daemon, peer->map);
    if (n->daemon.map != peer->map ||
        !sherd_map_is_needed(peer->map->map, n->all.term, n->all.version))
        return;
    sim_trace(&c->world, "node %u: fetches the map of node %u", n->id, peer->id);
    r.body = peer->map->bytes;
    sim_send_request(c, n->id, n->id, &e, &r);
}

void sim_daemon_tick(struct sim_node *n)
{
    struct sim_cluster *c = n->cluster;

    if (c->config.takeover) look_at_peer(n); /* else its map is just a late one of the keeper */
    if (!n->map || (n->daemon.ops && sim_client_is_stranded(&n->daemon))) return;
    for (uint16_t i = 0; i < c->partitions; i++) {
        sim_offer_look(n, i);
        if (!n->catch_ups[i].is_over) look_at_catch_up(n, i);
        if (n->jobs[i].active)
            look_at_job(n, i);
        else
            look_for_job(n, i);
    }
    for (uint8_t key = 0; key < c->names; key++) {
        const struct sim_cell *cell = &n->cells[key];
        const struct sherd_partition_state *mine = &n->states[sim_partition_of(c, key)];

        if (mine->incoming != 0 || sherd_partition_state_is_frozen(mine)) continue;
        sim_expiry_strip(n, key);
        sim_collector_look(n, key);
        if (is_busy(n, key) || try_shed(n, key) || try_evict(n, key)) continue;
        if (key >= c->keys) sim_record_sweep(n, key);
        if (is_due(n, key) || cell->is_asked)
            start_task(n, key, TASK_SWEEP);
        else if ((cell->repair || lacks_shard(n, key) || can_recode(n, key)) &&
                 cell->repair_at_us <= c->world.now_us)
            start_repair(n, key);
    }
    sim_uploads_collect(n);
}

void sim_daemon_start(struct sim_node *n)
{
    memset(n->jobs, 0, sizeof(n->jobs));
    memset(n->forgets, 0, sizeof(n->forgets));
    begin_catch_ups(n);
    n->daemon.map = n->map;
    n->daemon.skew_ms = n->skew_ms;
    sim_client_start(&n->daemon);
}

void sim_daemon_stop(struct sim_node *n)
{
    for (const struct sim_op *o = n->daemon.ops; o; o = o->next)
        if (o->task == TASK_REPAIR) n->cells[o->key].repair = true; /* not done */
    sim_client_stop(&n->daemon);
    memset(n->jobs, 0, sizeof(n->jobs));
    memset(n->forgets, 0, sizeof(n->forgets));
}
