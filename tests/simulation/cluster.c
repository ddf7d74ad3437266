#include "tests/simulation/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/keeper.h"
#include "tests/simulation/actors/load.h"
#include "tests/simulation/actors/node.h"
#include "tests/simulation/faults/clocks.h"
#include "tests/simulation/faults/faults.h"
#include "tests/simulation/faults/weather.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/audit.h"
#include "tests/simulation/scenarios/expiry.h"
#include "tests/simulation/scenarios/feed.h"
#include "tests/simulation/scenarios/host.h"
#include "tests/simulation/scenarios/moves.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/scenarios/returns.h"
#include "tests/simulation/scenarios/rights.h"
#include "tests/simulation/scenarios/settled.h"
#include "tests/simulation/scenarios/straddle.h"
#include "tests/simulation/scenarios/transactions.h"
#include "tests/simulation/scenarios/uploads.h"
#include "tests/simulation/story.h"

enum {
    BOOT_US = 5 * SIM_SECOND,
    SETTLE_US = 60 * SIM_SECOND,
    LOOK_US = 250 * SIM_MS,
    LAST_CALL_US = 2 * SIM_SECOND,
    FEW_US = 20 * SIM_SECOND,
    LIMITED_CALL_US = 1200 * SIM_MS,
    SLOW_US = 600 * SIM_MS,
    BUSY_US = 5 * SIM_MS, /* mean wait after a client that was busy */
};

/* ---- keys and maps ---- */

int sim_key_of(const struct sim_cluster *c, struct sherd_bytes key)
{
    for (uint8_t i = 0; i < c->names; i++)
        if (key.size == c->key[i].size && memcmp(key.data, c->key[i].text, key.size) == 0) return i;
    return -1;
}

void sim_key_set(struct sim_cluster *c, uint8_t key, struct sherd_bytes name,
                 const struct sherd_namespace *ns)
{
    struct sim_key *k = &c->key[key];
    bool has_other_code = ns->k == c->config.other.k && ns->m == c->config.other.m;

    SHERD_ASSERT(key < SIM_NAMES_MAX && name.size < sizeof(k->text));
    *k = (struct sim_key){.size = (uint8_t)name.size,
                          .hash = sherd_hash_key(SIM_CLUSTER_ID, name.data, name.size),
                          .code = has_other_code ? &c->config.other : &c->config.code};
    memcpy(k->text, name.data, name.size);
    k->partition = sherd_namespace_partition(ns, k->hash);
}

uint8_t sim_key_add(struct sim_cluster *c, struct sherd_bytes key)
{
    sim_key_set(c, c->names, key, &(struct sherd_namespace){.partitions = c->default_partitions});
    for (uint8_t i = 0; i < c->nodes; i++)
        memset(&c->node[i].cells[c->names], 0, sizeof(c->node[i].cells[0]));
    return c->names++;
}

const struct sherd_map *sim_map_find(const struct sim_cluster *c, uint64_t version)
{
    for (uint32_t i = c->map_count; i-- > 0;)
        if (c->maps[i].map->version == version) return c->maps[i].map;
    return NULL;
}

const struct sim_map *sim_map_of(struct sim_cluster *c, struct sherd_bytes bytes)
{
    uint16_t partitions = sherd_map_peek_partitions(bytes);
    uint64_t hash = sherd_map_hash(bytes);

    for (uint32_t i = 0; i < c->map_count; i++)
        if (c->maps[i].hash == hash) return &c->maps[i];

    struct sherd_map *map = sim_alloc_raw(&c->world, sherd_map_size(partitions));
    uint8_t *copy = sim_alloc_raw(&c->world, bytes.size);
    if (partitions != c->partitions || sherd_map_decode(bytes, map) < 0) {
        sim_fail(&c->world, "a map cannot be decoded");
        return NULL;
    }
    const struct sherd_map *twin = sim_map_find(c, map->version);
    if (c->map_count == SIM_MAPS_MAX || (twin && twin->term == map->term)) {
        sim_fail(&c->world, "map %u: another of this version was published, or too many",
                 (unsigned)map->version);
        return NULL;
    }
    memcpy(copy, bytes.data, bytes.size);
    c->maps[c->map_count] = (struct sim_map){
        map, {copy, bytes.size},
         hash
    };
    return &c->maps[c->map_count++];
}

/* ---- start ---- */

/* What is planted in the code is found with half the steps by small schedules (mutants/), and no
 * less of it: so most are small. */
static void draw_sizes(struct sim_cluster *c)
{
    struct sim_world *w = &c->world;
    bool large = c->config.large;

    c->partitions = (uint16_t)(1 + sim_below(w, large ? SIM_PARTITIONS_MAX : 2));
    c->nodes = (uint8_t)(c->config.code.k + c->config.code.m + sim_below(w, large ? 3 : 2));
    if (c->nodes > SIM_NODES_MAX) c->nodes = SIM_NODES_MAX;
    c->keys = (uint8_t)(1 + sim_below(w, large ? SIM_KEYS_MAX : 2));
    if (c->has_transactions && c->keys < 2) c->keys = 2;
    c->clients = (uint8_t)(1 + sim_below(w, large ? SIM_CLIENTS_MAX : 3));
    c->plan = (struct sim_plan){
        .pause = sim_below(w, large || c->config.expiry ? 8 : 32) == 0,
        .lose = sim_below(w, 8) == 0,
        .first_ms = 120 + sim_below(w, 400),
        .pause_us = (125 + sim_below(w, 60)) * (uint64_t)SIM_SECOND, /* tombstones go */
        .storm_ms = sim_below(w, 2) ? 20 + sim_below(w, 160) : 120 + sim_below(w, 1600),
    };
    c->plan.away = sim_below(w, 4) == 0 && !c->config.takeover; /* that may need all nodes */
    if (c->config.takeover) c->plan.storm_ms += 2000;           /* it takes several heartbeats */
    if (c->config.rack) {
        c->plan.away = false;
        c->plan.storm_ms += SIM_RACK_MS;
    }
    if (c->config.straddle) {
        c->partitions = SIM_PARTITIONS_MAX; /* so that the record's may be another than the keys' */
        if (c->clients < 2) c->clients = 2;
        c->plan.storm_ms += SIM_STRADDLE_STORM_MS;
    }
    if (c->config.host) {
        if (c->clients < 2) c->clients = 2;
        if (c->nodes < 3) c->nodes = 3; /* the keeper acts only with most of the nodes */
        c->plan = (struct sim_plan){.storm_ms = 20 + sim_below(w, 100)};
    }
    if (c->config.reboots) {
        c->nodes++;
        c->plan.away = false;
        c->plan.storm_ms += sim_below(w, SIM_REBOOTS_STORM_MS);
    }
    if (c->config.uploads) c->plan.storm_ms += SIM_UPLOADS_STORM_MS;
    if (c->config.full_cache) c->plan.storm_ms += SIM_CACHE_STORM_MS;
    c->default_partitions = c->partitions;
    if (c->config.namespaces) sim_namespaces_plan(c);
    sim_moves_plan(c);
    if (!large) return;
    c->plan.first_ms = c->plan.first_ms * 5 / 2;
    c->plan.storm_ms = c->plan.storm_ms * 5 / 2;
}

static void init(struct sim_cluster *c)
{
    draw_sizes(c);
    c->deaf = (uint8_t)sim_below(&c->world, 2u * c->nodes);
    c->cache = sim_below(&c->world, 4) == 0 && !c->has_transactions; /* records are in a store */
    c->cache = (c->cache && !c->config.host) || c->config.full_cache;
    for (uint8_t i = 0; i < c->nodes; i++)
        memset(&c->node[i], 0, offsetof(struct sim_node, cells));
    for (uint8_t i = 0; i < c->keys; i++) {
        /* Other names for other seeds: only so do keys lie in one partition, and in several. */
        const char text[] = {(char)('a' + c->config.seed / 4 % 26), (char)('0' + i)};
        sim_key_add(c, (struct sherd_bytes){text, sizeof(text)});
        c->history[i] = (struct history){.calls = c->history_room[i], .room = SIM_HISTORY_MAX};
    }
    if (c->config.namespaces) sim_namespaces_reserve_keys(c);
}

static void start_nodes(struct sim_cluster *c)
{
    for (uint8_t i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[i];
        n->cluster = c;
        n->id = i;
        n->daemon = (struct sim_client){.cluster = c, .address = (uint8_t)(SIM_DAEMON + i)};
        n->incarnation = sim_random(&c->world) | 1;
        n->all = (struct sherd_partitions){
            .node = i, .incarnation = n->incarnation, .count = c->partitions, .states = n->states};
    }
    for (uint8_t i = 0; i < c->nodes; i++)
        sim_node_start(&c->node[i]);
    for (uint8_t i = 0; i < c->nodes; i++)
        for (uint8_t j = 0; j < c->nodes; j++)
            sim_client_connection(&c->node[i].daemon, j, true);
}

static void start_clients(struct sim_cluster *c)
{
    for (uint8_t i = 0; i < c->clients; i++) {
        c->client[i] = (struct sim_client){.cluster = c, .address = (uint8_t)(SIM_CLIENT + i)};
        sim_client_start(&c->client[i]);
        sim_client_take_map(&c->client[i], c->keeper.file);
    }
    sim_faults_set_clocks(c);
}

static void boot(struct sim_cluster *c)
{
    uint64_t until_us = c->world.now_us + BOOT_US;

    c->calm = true;
    c->keeper.cluster = c;
    start_nodes(c);
    sim_keeper_start(&c->keeper);
    while (!sim_is_live_everywhere(c) && !c->world.failed)
        if (!sim_world_step(&c->world, until_us)) break;
    if (!sim_is_live_everywhere(c)) sim_fail(&c->world, "the cluster does not start");
    c->calm = false;
}

/* ---- the storm ---- */

static void call(void *context, uint64_t argument)
{
    struct sim_cluster *c = context;
    uint64_t gap_us = c->weather.gap_us;

    (void)argument;
    if (c->calm || sim_load_is_over(c)) return;
    if (!sim_load_call(c) && gap_us < BUSY_US) gap_us = BUSY_US;
    sim_after(&c->world, sim_below(&c->world, 2 * gap_us), call, c, 0);
}

void sim_run_for(struct sim_cluster *c, uint64_t time_us)
{
    uint64_t until_us = c->world.now_us + time_us;

    while (!c->world.failed && sim_world_step(&c->world, until_us))
        c->counts->events++;
}

/* ---- the calm, and what must hold then ---- */

/* Who watches hears everything a little later. */
static void hear_out(struct sim_cluster *c)
{
    if (!c->feed || c->world.failed) return;
    sim_run_for(c, SIM_FEED_DELAY_US);
    sim_feed_judge(c);
}

void sim_settle(struct sim_cluster *c)
{
    uint64_t until_us = c->world.now_us + SETTLE_US;
    const char *why = "";

    while (!sim_is_settled(c, &why) && !c->world.failed && c->world.now_us < until_us)
        sim_run_for(c, LOOK_US);
    if (!sim_is_settled(c, &why)) sim_fail(&c->world, "after the calm: %s", why);
    c->shed = false;
    hear_out(c);
    sim_feed_begin(c);
}

/* The keeper may have begun one more move while the watcher was heard out. The scenarios that
 * follow assume that none is under way. */
static void end_moves(struct sim_cluster *c)
{
    uint64_t until_us = c->world.now_us + SETTLE_US;
    const char *why = "";

    while (c->plan.moves && !c->world.failed && !sim_is_settled(c, &why)) {
        if (c->world.now_us >= until_us) sim_fail(&c->world, "the moves do not come to an end");
        sim_settle(c);
    }
    sim_moves_end(c);
}

/* A call of the first client, in the calm. NULL: the history has no room for it, or the key no
 * namespace. */
static const struct sim_op *call_as_it_is(struct sim_cluster *c, enum history_kind kind,
                                          uint8_t key)
{
    struct sim_client *cl = &c->client[0];
    const struct sim_op *o = NULL;

    if (!sim_key_is_there(c, key)) return NULL;
    if (!sim_client_knows_key(cl, key)) sim_client_take_map(cl, c->keeper.file);
    o = sim_load_ask(cl, kind, key, LAST_CALL_US);
    while (o && !o->over && !c->world.failed)
        sim_run_for(c, SIM_MS);
    return o;
}

const struct sim_op *sim_call(struct sim_cluster *c, enum history_kind kind, uint8_t key)
{
    const struct sim_op *o = NULL;

    if (kind == HISTORY_GET) sim_rights_give_first(c, SIM_ROLE_READER);
    o = call_as_it_is(c, kind, key);
    sim_rights_give_first(c, SIM_ROLE_WRITER);
    return o;
}

/* Whether a get says LOST, and not of a value that has expired for others. */
static bool is_lost(struct sim_cluster *c, uint8_t key)
{
    const struct sim_op *o = sim_call(c, HISTORY_GET, key);

    return o && o->op.outcome == SHERD_LOST && !sim_expiry_is_due(c, &o->op.found);
}

/* Whether its namespace needs more shards for a write than the nodes at hand can take. */
static bool lacks_min_shards(const struct sim_op *o)
{
    const struct sim_cluster *c = o->client->cluster;
    const struct sherd_map *map = c->keeper.file->map;
    const struct sherd_partition *p = &map->partitions[sim_partition_of(c, o->key)];
    const struct sherd_namespace *ns = sherd_namespaces_of_key(&map->namespaces, o->op.key);
    int able = 0;

    for (uint32_t rest = p->voters; rest; rest &= rest - 1) {
        const struct sim_node *n = &c->node[p->node[sherd_slots_first(rest)]];
        able += n->up && n->full_until_us <= c->world.now_us;
    }
    return ns && sherd_namespace_min_shards(ns) > p->k && able < sherd_namespace_min_shards(ns);
}

/* Whether a learner was admitted just as it went away. Its epoch waits for it (PROTOCOL 10). */
static bool awaits_admitted(const struct sim_cluster *c, uint8_t key)
{
    const struct sherd_partition *p = &c->keeper.map->partitions[sim_partition_of(c, key)];

    if (p->open_count < 2 || p->epoch <= c->keeper.map->live) return false;
    for (uint32_t rest = p->voters & ~p->open[p->open_count - 2].voters; rest; rest &= rest - 1)
        if (c->away >> p->node[sherd_slots_first(rest)] & 1) return true;
    return false;
}

void sim_ask(struct sim_cluster *c, enum history_kind kind, uint8_t key, uint64_t until_us)
{
    enum sherd_outcome outcome;

    do {
        const struct sim_op *o = sim_call(c, kind, key);
        outcome = o ? o->op.outcome : SHERD_OK;
        if (outcome == SHERD_OK ||
            ((kind == HISTORY_GET || kind == HISTORY_REMOVE) && outcome == SHERD_NOT_FOUND))
            return;
        if (kind != HISTORY_GET && lacks_min_shards(o)) return;
        if (kind == HISTORY_INCREMENT && outcome == SHERD_TOO_BIG && c->uploads) return;
        if (kind != HISTORY_SET && outcome == SHERD_LOST &&
            (c->lossy || sim_expiry_is_due(c, &o->op.found)))
            return;
    } while (!c->world.failed && c->world.now_us < until_us);
    if (awaits_admitted(c, key)) return;
    sim_fail(&c->world, "after the calm, key %u: call %d ends with %s", key, kind,
             sherd_outcome_name(outcome));
}

/* With no more nodes than a write quorum each key is readable and writable before long, whatever
 * the storm has left of it: at the latest when the others are vacated (PROTOCOL 9.3). */
static void ask_few(struct sim_cluster *c)
{
    uint64_t until_us = c->world.now_us + 2 * (uint64_t)c->vacate_ms * SIM_MS + FEW_US;

    for (uint8_t key = 0; key < c->keys && !c->world.failed; key++) {
        sim_ask(c, HISTORY_GET, key, until_us);
        if (!c->world.failed) sim_ask(c, HISTORY_SET, key, until_us);
    }
}

static void judge(struct sim_cluster *c)
{
    if (c->undone) {
        c->counts->unjudged++;
        return;
    }
    c->counts->judged += !c->lossy;
    c->counts->partly += c->lossy;
    sim_transactions_judge(c);
    hear_out(c);
    for (uint8_t key = 0; key < c->keys; key++) {
        enum history_verdict verdict = history_check(c->config.checker, &c->history[key]);
        if (verdict == HISTORY_LINEARIZABLE) continue;
        c->counts->too_hard += verdict == HISTORY_TOO_HARD;
        if (verdict == HISTORY_TOO_HARD)
            sim_fail(&c->world, "the history of key %u is too hard to judge", key);
        else
            sim_fail(&c->world, "the history of key %u is not linearizable", key);
        if (c->config.quiet) continue;
        history_print(stdout, &c->history[key], c->key[key].text);
        if (verdict == HISTORY_NOT_LINEARIZABLE)
            history_explain(c->config.checker, &c->history[key], c->key[key].text, stdout);
    }
}

static void storm(struct sim_cluster *c, uint64_t time_ms)
{
    for (uint8_t key = 0; c->config.reboots && key < c->keys; key++)
        sim_call(c, HISTORY_SET, key); /* the stand-in will lack these */
    c->calm = false;
    c->is_staged = true;
    if (c->config.reboots) sim_faults_begin_reboots(c);
    if (c->config.straddle) sim_run_for(c, sim_straddle_storm(c));
    c->is_staged = false;
    if (c->config.namespaces) sim_namespaces_change(c);
    if (c->plan.moves) sim_moves_drain(c);
    sim_rights_start(c);
    call(c, 0);
    sim_faults_start(c);
    if (c->config.rack) sim_audit_cut_rack(c);
    sim_run_for(c, time_ms * SIM_MS);
    sim_faults_end(c);
    if (c->away) ask_few(c);
    sim_faults_return(c);
    sim_settle(c);
}

/* With all nodes there, and one disk that fails, keys can be written: though one of the others
 * was vacated before. With m = 1 too few are left; for 1+2 see PROTOCOL 10. */
static void fail_in_turn(struct sim_cluster *c)
{
    uint8_t failing = 0;

    if (c->config.code.m < 2 || (c->config.code.k == 1 && c->config.code.m == 2)) return;
    failing = sim_audit_fail_in_turn(c);
    sim_run_for(c, 2 * SIM_RACK_MS * SIM_MS);
    ask_few(c);
    c->node[failing].full_until_us = 0;
    sim_settle(c);
}

/* Its PREPAREs arrive, and no COMMIT does. */
static void interrupt_write(struct sim_cluster *c, uint8_t key)
{
    sim_load_ask(&c->client[0], HISTORY_SET, key, LAST_CALL_US);
    sim_faults_restart_client(&c->client[0]);
}

/* Until this slot has lost its state and votes again, and no older epoch is open. */
static void replace(struct sim_cluster *c, uint16_t index, uint8_t slot)
{
    const struct sherd_partition *p = &c->keeper.file->map->partitions[index];
    uint32_t before = p->incarnation[slot];
    uint64_t until_us = c->world.now_us + SETTLE_US, ruins = c->counts->ruins;

    sim_faults_forget(c, (uint8_t)p->node[slot], index);
    while (!c->world.failed && (p->incarnation[slot] == before ||
                                !sherd_slots_has(p->voters, slot) || p->open_count > 1)) {
        sim_run_for(c, LOOK_US);
        p = &c->keeper.file->map->partitions[index];
        if (c->counts->ruins != ruins) sim_fail(&c->world, "beside a full node losses add up");
        if (c->world.now_us >= until_us) sim_fail(&c->world, "beside a full node recovery stops");
    }
}

/* A node that stays full misses values, as voter or as learner. It must neither stop the rebuild of
 * another, nor keep older epochs open: the losses of state in them would add up (PROTOCOL 7.6). */
static void stay_full(struct sim_cluster *c)
{
    uint16_t index = sim_partition_of(c, 0);
    const struct sherd_partition *p = &c->keeper.file->map->partitions[index];
    uint8_t full = (uint8_t)p->node[sim_below(&c->world, sherd_partition_slots(p) - 1u) + 1];

    if (p->m < 2 || p->k == 1 || c->partitions != c->default_partitions) return;
    sim_faults_fill_for_good(c, full);
    ask_few(c);
    sim_run_for(c, SIM_SECOND);
    if (sim_below(&c->world, 3) == 0) {
        sim_faults_forget(c, full, index);
        sim_run_for(c, SIM_SCAN_US);
    }
    if (sim_below(&c->world, 2) == 0) interrupt_write(c, 0);
    replace(c, index, 0);
    for (uint8_t key = 0; key < c->keys && !c->world.failed; key++)
        sim_ask(c, HISTORY_REMOVE, key, c->world.now_us + FEW_US);
    c->node[full].full_until_us = 0;
    sim_settle(c);
}

/* Where each write quorum has a node whose disk is slow, an interrupted write is finished all the
 * same: to ask again would only add to what that disk has to do (PROTOCOL 5). */
static void stay_slow(struct sim_cluster *c)
{
    const struct sherd_partition *p = &c->keeper.file->map->partitions[sim_partition_of(c, 0)];
    struct sherd_quorum quorum = sherd_partition_quorum(p);

    if (c->partitions != c->default_partitions) return;
    for (uint8_t slot = 0; slot <= quorum.n - quorum.q; slot++) {
        c->node[p->node[slot]].slow_us = SLOW_US;
        if (sim_below(&c->world, 4) != 0) /* it misses the write */
            sim_network_cut(c, SIM_CLIENT, (uint8_t)p->node[slot], LOOK_US);
    }
    interrupt_write(c, 0);
    sim_run_for(c, SIM_SECOND);
    sim_settle(c);
    for (uint8_t i = 0; i < c->nodes; i++)
        c->node[i].slow_us = 0;
    sim_run_for(c, SLOW_US);
}

static void expect_call(struct sim_cluster *c, enum history_kind kind, enum sherd_outcome outcome)
{
    uint64_t began_us = c->world.now_us;
    const struct sim_op *o = c->world.failed ? NULL : call_as_it_is(c, kind, 0);

    if (o && (o->op.outcome != outcome || c->world.now_us - began_us > LIMITED_CALL_US))
        sim_fail(&c->world, "with limited rights, call %d is not promptly %s, but ends with %s",
                 kind, sherd_outcome_name(outcome), sherd_outcome_name(o->op.outcome));
}

/* A write has reached one node too few, and the reader cannot ask one of the others. It must get
 * its answer before the resolver would have finished the write. */
static void read_interrupted_write(struct sim_cluster *c, const struct sherd_partition *p)
{
    struct sherd_quorum quorum = sherd_partition_quorum(p);

    for (uint8_t slot = 0; slot <= quorum.n - quorum.q; slot++)
        sim_network_cut(c, SIM_CLIENT, (uint8_t)p->node[slot],
                        slot == 0 ? 2 * SIM_SECOND : LOOK_US);
    interrupt_write(c, 0);
    sim_run_for(c, 2 * LOOK_US);
    sim_rights_give_first(c, SIM_ROLE_READER);
    expect_call(c, HISTORY_GET, SHERD_OK);
    sim_run_for(c, 2 * SIM_SECOND);
}

/* What is forbidden is DENIED at once, but one node that refuses does not stop the others. */
static void meet_limits(struct sim_cluster *c)
{
    const struct sherd_partition *p = &c->keeper.file->map->partitions[sim_partition_of(c, 0)];

    if (c->partitions != c->default_partitions || c->expiry || c->uploads) return;
    sim_ask(c, HISTORY_GET, 0, 0); /* brings the client the newest map */
    sim_ask(c, HISTORY_SET, 0, 0);
    sim_client_ask_time(&c->client[0]); /* no node counts as late any more */
    sim_run_for(c, LOOK_US);
    sim_rights_give_first(c, SIM_ROLE_READER);
    expect_call(c, HISTORY_SET, SHERD_DENIED);
    expect_call(c, HISTORY_DELETE, SHERD_DENIED);
    expect_call(c, HISTORY_INCREMENT, SHERD_DENIED);
    sim_rights_give_first(c, SIM_ROLE_REVOKED);
    expect_call(c, HISTORY_GET, SHERD_DENIED);
    sim_rights_give_first(c, SIM_ROLE_WRITER);
    if (p->m >= 2 && p->k > 1) {
        c->node[p->node[0]].calm_role = SIM_ROLE_REVOKED;
        expect_call(c, HISTORY_INCREMENT, SHERD_OK);
        expect_call(c, HISTORY_SET, SHERD_OK);
        expect_call(c, HISTORY_GET, SHERD_OK);
        sim_rights_give_first(c, SIM_ROLE_WRITER);
    }
    sim_settle(c);
    read_interrupted_write(c, p);
    sim_rights_give_first(c, SIM_ROLE_WRITER);
    sim_settle(c);
}

static void pause(struct sim_cluster *c, uint64_t time_us)
{
    for (int i = 0; i < 8; i++)
        sim_load_call(c);
    sim_run_for(c, sim_below(&c->world, 2 * SIM_MS));
    sim_faults_pause(c, time_us);
    sim_run_for(c, time_us);
    c->idle = false;
    for (int i = 0; i < 8; i++)
        sim_load_call(c);
    sim_run_for(c, 2 * SIM_SECOND);
}

/* A schedule that is made short tells only of the keys that it needs. */
static bool is_told_of(const struct sim_cluster *c, uint8_t key)
{
    return !c->config.skips || key >= c->keys || c->history[key].count != 0;
}

/* What is held by all survives the loss of m nodes' state at once. Another value, or none, may come
 * of what a dead client sent long before: whether that can be, the history tells. */
static void lose_many(struct sim_cluster *c)
{
    bool may_go[SIM_KEYS_MAX];
    uint64_t misses = 0;
    const char *why;

    for (uint8_t key = 0; key < c->keys;
         key++) /* where `undone`, sim_settle() did not wait for all */
        may_go[key] = !sim_is_key_settled(c, key, false, &why);
    for (uint8_t key = 0; key < c->keys && !c->world.failed; key++)
        may_go[key] |= is_lost(c, key);
    misses = c->counts->misses;
    if (c->world.failed || !sim_faults_lose_many(c)) return;
    sim_settle(c);
    for (uint8_t key = 0; key < c->keys && !c->world.failed; key++)
        if ((is_lost(c, key) && !may_go[key]) || c->counts->misses != misses)
            sim_fail(&c->world, "key %u: all held it, and as many as may were lost, and it is gone",
                     key);
}

/* What every node holds, for whoever reads the trace of a failed schedule. */
static void print_records(const struct sim_cluster *c)
{
    for (uint8_t key = 0; key < c->names; key++)
        for (uint8_t i = 0; i < c->nodes && is_told_of(c, key); i++) {
            const struct sherd_record *r = &c->node[i].cells[key].record;
            printf("key %u node %u: promised %s; refused %s\n", key, i,
                   sim_ballot_name(r->promised).text, sim_ballot_name(r->refused).text);
            for (const struct sherd_entry *e = r->entries; e < r->entries + r->count; e++)
                printf("    %s, version %s, flags %x%s%s%s\n", sim_ballot_name(e->ballot).text,
                       sim_ballot_name(e->version).text, e->meta.flags,
                       e->committed ? " committed" : "", e->shown ? " shown" : "",
                       e->has_shard ? "" : " no shard");
        }
}

static void last_look(struct sim_cluster *c)
{
    for (uint8_t key = 0; key < c->keys && !c->world.failed; key++) {
        if (!is_told_of(c, key)) continue;
        sim_ask(c, HISTORY_GET, key, 0);
        sim_ask(c, HISTORY_INCREMENT, key, 0);
        sim_ask(c, HISTORY_SET, key, 0);
        sim_ask(c, HISTORY_GET, key, 0);
    }
    judge(c);
}

static void play_scenes(struct sim_cluster *c)
{
    const struct sim_config *config = &c->config;

    if (config->rack && sim_below(&c->world, 4) == 0) fail_in_turn(c);
    if (!c->world.failed && config->rights && config->seed % 3 == 0) meet_limits(c);
    if (!c->world.failed && config->seed % 16 == 0) stay_full(c);
    if (!c->world.failed && config->seed % 64 == 8) stay_slow(c);
    if (!c->world.failed && config->seed % 16 / 2 == 2) sim_returns_salvage(c);
    if (!c->world.failed && config->seed % 16 == 9) sim_returns_revive(c);
    if (!c->world.failed && config->seed % 8 == 5) {
        sim_clocks_go_ahead_and_back(c);
        sim_settle(c);
    }
}

static void begin(struct sim_cluster *c, const struct sim_config *config)
{
    struct sim_world world = c->world; /* its memory is taken again */

    memset(c, 0, offsetof(struct sim_cluster, history_room));
    memset(&c->keeper, 0, offsetof(struct sim_keeper, machine));
    for (size_t i = 0; i < SIM_DEPOSED_MAX; i++)
        memset(&c->deposed[i], 0, offsetof(struct sim_keeper, machine));
    c->world = world;
    c->config = *config;
    sim_world_init(&c->world, config->seed, config->trace);
    sim_transactions_begin(c);
    init(c);
    sim_weather_draw(c, 0);
    sim_weather_trace(c);
    if (config->skips) c->world.random ^= config->skips->jitter;
}

void sim_cluster_run(struct sim_cluster *c, const struct sim_config *config,
                     struct sim_counts *counts)
{
    uint64_t began_us = 0;

    begin(c, config);
    c->counts = counts;
    counts->schedules++;
    began_us = c->world.now_us;
    boot(c);
    sim_feed_open(c);
    sim_expiry_open(c);
    sim_uploads_open(c);
    if (!c->world.failed) start_clients(c);
    if (!c->world.failed && (c->plan.pause || c->plan.lose)) {
        storm(c, c->plan.first_ms);
        if (!c->world.failed && c->plan.lose) lose_many(c);
        if (!c->world.failed && c->plan.pause) pause(c, c->plan.pause_us);
        sim_weather_draw(c, 1);
        sim_weather_trace(c);
    }
    if (!c->world.failed) storm(c, c->plan.storm_ms);
    end_moves(c);
    if (!c->world.failed && config->host) sim_host_lose(c);
    if (!c->world.failed && !config->host) play_scenes(c);
    if (!c->world.failed) last_look(c);
    counts->seconds += (c->world.now_us - began_us) / SIM_SECOND;
    if (c->world.failed && c->world.trace) print_records(c);
    sim_uploads_close(c);
}

void sim_cluster_fini(struct sim_cluster *c)
{
    for (uint8_t i = 0; i < SIM_NODES_MAX; i++)
        free(c->sessions[i]);
    order_free(&c->order);
    sim_world_fini(&c->world);
}
