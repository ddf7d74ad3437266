#include "tests/simulation/faults/faults.h"

#include <string.h>

#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/keeper.h"
#include "tests/simulation/actors/node.h"
#include "tests/simulation/faults/clocks.h"
#include "tests/simulation/faults/losses.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/moves.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/story.h"

enum { WIPES_MAX = 4, RUIN_WIPES_MAX = SIM_NODES_MAX };
enum { DEPOSED_US = 3 * SIM_SECOND }; /* a keeper notices by then that it cannot renew its lease */

/* ---- nodes ---- */

struct notice {
    struct sim_client *client;
    uint64_t life;
    uint8_t node;
};

static void notice(void *context, uint64_t argument)
{
    const struct notice *n = context;

    (void)argument;
    if (!n->client->up || n->client->life != n->life) return;
    sim_client_connection(n->client, n->node, n->client->cluster->node[n->node].up);
}

static void tell(struct sim_cluster *c, struct sim_client *cl, uint8_t node)
{
    struct notice *n = NULL;

    if (!cl->up) return;
    n = sim_alloc(&c->world, sizeof(*n));
    *n = (struct notice){cl, cl->life, node};
    sim_after(&c->world, 50 + sim_below(&c->world, c->calm ? 100 : 4000), notice, n, 0);
}

/* Whoever is connected to the node notices, sooner or later, that it came or went. */
static void tell_all(struct sim_cluster *c, uint8_t node)
{
    for (uint8_t i = 0; i < c->clients; i++)
        tell(c, &c->client[i], node);
    for (uint8_t i = 0; i < c->nodes; i++)
        tell(c, &c->node[i].daemon, node);
}

static void start_node(struct sim_cluster *c, uint8_t node)
{
    if (c->node[node].up) return;
    sim_node_start(&c->node[node]);
    tell_all(c, node);
}

static void start_later(void *context, uint64_t node)
{
    struct sim_cluster *c = context;

    if (!c->calm) start_node(c, (uint8_t)node);
}

static uint64_t duration(struct sim_cluster *c)
{
    static const uint64_t limits[] = {5 * SIM_MS, 100 * SIM_MS, 1000 * SIM_MS, 4000 * SIM_MS};

    return sim_below(&c->world, limits[sim_below(&c->world, 4)]);
}

static void leave(struct sim_cluster *c, uint8_t node)
{
    if (!c->node[node].up) return;
    sim_node_stop(&c->node[node]);
    tell_all(c, node);
}

static void stop_node(struct sim_cluster *c)
{
    uint8_t node = (uint8_t)sim_below(&c->world, c->nodes);

    if (!c->node[node].up) return;
    c->counts->stops++;
    leave(c, node);
    sim_after(&c->world, duration(c), start_later, c, node);
}

static void reboot(void *context, uint64_t least_us)
{
    struct sim_cluster *c = context;
    uint8_t node = (uint8_t)sim_below(&c->world, c->nodes);
    uint64_t time_us = least_us + sim_below(&c->world, 2 * (uint64_t)SIM_SECOND);

    if (c->calm) return;
    leave(c, node);
    sim_after(&c->world, time_us, start_later, c, node);
    sim_after(&c->world, time_us + duration(c), reboot, c, SIM_SECOND);
}

void sim_faults_begin_reboots(struct sim_cluster *c)
{
    uint64_t marked_out_us = (2 + sim_below(&c->world, 3)) * SIM_SECOND;

    reboot(c, marked_out_us);
    sim_run_for(c, marked_out_us);
}

static void pause_node(struct sim_cluster *c)
{
    struct sim_node *n = &c->node[sim_below(&c->world, c->nodes)];

    c->counts->pauses++;
    sim_trace(&c->world, "node %u is paused", n->id);
    n->frozen_until_us = n->daemon.frozen_until_us = c->world.now_us + duration(c);
}

static void fill_node(struct sim_cluster *c)
{
    struct sim_node *n = &c->node[sim_below(&c->world, c->nodes)];

    c->counts->fills++;
    sim_trace(&c->world, "node %u: its store is full", n->id);
    n->full_until_us = c->world.now_us + duration(c);
    n->cannot_write = sim_below(&c->world, 2) == 0;
    n->has_no_reserve = sim_below(&c->world, 2) == 0;
    c->counts->disks += n->cannot_write;
}

void sim_faults_fill_for_good(struct sim_cluster *c, uint8_t node)
{
    sim_trace(&c->world, "node %u: its store is full, the reserve too, and stays so", node);
    c->node[node].full_until_us = UINT64_MAX;
    c->node[node].cannot_write = false;
    c->node[node].has_no_reserve = true;
}

static uint8_t wipes_max(const struct sim_cluster *c)
{
    return c->weather.ruin ? RUIN_WIPES_MAX : WIPES_MAX;
}

/* Without the keeper's file and the last map of its term, nothing says which versions were used
 * (PROTOCOL 10). A fence is made anew of the map before it. */
static bool has_another_a_map(const struct sim_cluster *c, uint16_t node)
{
    const struct sherd_map *map = c->keeper.file->map;
    uint32_t term = sherd_map_is_fence(map) ? map->term_before : map->term;

    for (uint8_t i = 0; i < c->nodes; i++)
        if (i != node && c->node[i].map && c->node[i].all.term >= term) return true;
    return false;
}

static void wipe_node(struct sim_cluster *c)
{
    uint8_t node = (uint8_t)sim_below(&c->world, c->nodes);
    enum sim_danger danger = sim_losses_danger_of(c, node);

    if (danger == SIM_FORBIDDEN || (danger == SIM_LOSSY && c->weather.gentle)) return;
    if (c->wipes == wipes_max(c) || (c->keeper.is_file_lost && !has_another_a_map(c, node))) return;
    c->wipes++;
    c->counts->wipes++;
    if (danger == SIM_LOSSY) c->lossy = true;
    sim_node_wipe(&c->node[node]);
    tell_all(c, node);
    sim_after(&c->world, duration(c), start_later, c, node);
}

void sim_faults_forget(struct sim_cluster *c, uint8_t node, uint16_t partition)
{
    if (sherd_partition_state_stored(&c->node[node].states[partition]) == 0) return;
    if (sim_losses_danger_there(c, partition, node) != SIM_SAFE) c->lossy = true;
    c->counts->damages++;
    sim_node_forget(&c->node[node], partition);
}

/* Whether it runs or not: what is on a disk may rot at any time. */
static void damage_partition(struct sim_cluster *c)
{
    uint8_t node = (uint8_t)sim_below(&c->world, c->nodes);
    uint16_t partition = (uint16_t)sim_below(&c->world, c->partitions);
    enum sim_danger danger = sim_losses_danger_there(c, partition, node);

    if (danger == SIM_FORBIDDEN || (danger == SIM_LOSSY && c->weather.gentle)) return;
    if (c->wipes == wipes_max(c) ||
        sherd_partition_state_stored(&c->node[node].states[partition]) == 0)
        return;
    c->wipes++;
    sim_faults_forget(c, node, partition);
}

void sim_faults_wipe_orphan(struct sim_cluster *c, uint8_t node)
{
    c->counts->orphans++;
    if (sim_losses_danger_of(c, node) != SIM_SAFE) c->lossy = true;
    sim_node_wipe(&c->node[node]);
    tell_all(c, node);
    start_node(c, node);
}

static bool may_lose(const struct sim_cluster *c, uint32_t nodes, uint8_t losses)
{
    const struct sherd_map *map = c->keeper.file->map;

    for (uint16_t i = 0; i < c->partitions; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        uint8_t hit = 0;
        if (p->lost) return false;
        for (uint32_t rest = p->voters; rest; rest &= rest - 1)
            hit = (uint8_t)(hit + (nodes >> p->node[sherd_slots_first(rest)] & 1));
        if (hit > losses) return false;
    }
    return true;
}

bool sim_faults_lose_many(struct sim_cluster *c)
{
    uint32_t nodes = 0;

    while (sherd_slots_count(nodes) < c->config.code.m)
        nodes |= UINT32_C(1) << sim_below(&c->world, c->nodes);
    if (!may_lose(c, nodes, c->config.code.m)) return false;
    c->counts->lost_many++;
    sim_faults_take_away(c, nodes, true);
    sim_faults_return(c);
    return true;
}

/* ---- links ---- */

static uint8_t machine(struct sim_cluster *c)
{
    uint8_t i = (uint8_t)sim_below(&c->world, (uint64_t)c->nodes + 1 + c->clients);

    return i < c->nodes ? i : (uint8_t)(SIM_KEEPER + i - c->nodes);
}

/* One link one way, one link, or all links of a machine but a few. */
static void cut(struct sim_cluster *c)
{
    uint8_t from = machine(c), to = machine(c);
    uint64_t time_us = duration(c);
    uint64_t how = sim_below(&c->world, 4);
    static const char *const texts[] = {"", ", nor the other way", " and most others",
                                        " and most others, nor the other way"};

    c->counts->cuts++;
    sim_trace(&c->world, "cut: %s does not reach %s%s, for %u us", sim_who(from).text,
              sim_who(to).text, texts[how], (unsigned)time_us);
    sim_network_cut(c, from, to, time_us);
    if (how >= 1) sim_network_cut(c, to, from, time_us);
    for (uint8_t i = 0; how >= 2 && i < SIM_ADDRESSES; i++) {
        if (sim_below(&c->world, 4) == 0) continue;
        sim_network_cut(c, from, i, time_us);
        if (how == 3) sim_network_cut(c, i, from, time_us);
    }
}

/* Nodes, keeper and clients fall into two parts that do not hear each other. */
static void halve(struct sim_cluster *c)
{
    uint64_t side = sim_random(&c->world), time_us = duration(c);

    c->counts->halves++;
    sim_trace(&c->world, "two halves for %u us: %llx", (unsigned)time_us,
              (unsigned long long)(side & ((1u << SIM_ADDRESSES) - 1)));
    for (uint8_t from = 0; from < SIM_ADDRESSES; from++)
        for (uint8_t to = 0; to < SIM_ADDRESSES; to++)
            if ((side >> from & 1) != (side >> to & 1)) sim_network_cut(c, from, to, time_us);
}

/* ---- clocks ---- */

enum { LEAP_PPM = 250000, LEAP_MS = 3600000 };

static int64_t within(struct sim_world *w, uint64_t limit)
{
    return (int64_t)sim_below(w, 2 * limit + 1) - (int64_t)limit;
}

static int64_t draw_skew(struct sim_cluster *c, uint64_t limit_ms)
{
    int64_t skew_ms = within(&c->world, limit_ms);

    if (skew_ms > c->ahead_ms) c->ahead_ms = skew_ms;
    c->clock_set_order = c->world.order;
    return skew_ms;
}

/* It is an hour ahead for a moment, in which its owner draws a ballot that nobody takes. Not with
 * transactions or uploads: pinning an id is not simulated. */
static void leap(struct sim_client *cl)
{
    struct sim_cluster *c = cl->cluster;

    if (c->has_transactions || c->uploads || !sim_bad_luck(c, LEAP_PPM)) return;
    c->counts->leaps++;
    sim_trace(&c->world, "the clock of %s leaps ahead, and back", sim_who(cl->address).text);
    sherd_hlc_next(&cl->clock, sim_wall_ms(c, LEAP_MS));
}

static void jump(struct sim_cluster *c)
{
    uint64_t i = sim_below(&c->world, (uint64_t)c->clients + c->nodes);
    int64_t skew_ms = draw_skew(c, c->weather.jump_ms);

    c->counts->jumps++;
    sim_trace(&c->world, "the clock of %s %u jumps to %+d ms", i < c->clients ? "client" : "node",
              (unsigned)(i < c->clients ? SIM_CLIENT + i : i - c->clients), (int)skew_ms);
    if (i < c->clients)
        sim_clocks_mislead(&c->client[i], skew_ms);
    else
        c->node[i - c->clients].skew_ms = skew_ms;
    leap(i < c->clients ? &c->client[i] : &c->node[i - c->clients].daemon);
}

void sim_faults_set_clocks(struct sim_cluster *c)
{
    for (uint8_t i = 0; i < c->nodes; i++)
        c->node[i].skew_ms = draw_skew(c, c->weather.skew_ms);
    for (uint8_t i = 0; i < c->clients; i++) {
        sim_clocks_mislead(&c->client[i], draw_skew(c, c->weather.skew_ms));
        c->client[i].time.is_misled = i % 2 != 0; /* the others are set right by the next PONG */
    }
}

/* ---- clients and the keeper ---- */

static void freeze(struct sim_cluster *c)
{
    uint64_t i = sim_below(&c->world, (uint64_t)c->clients + c->nodes);
    struct sim_client *cl = i < c->clients ? &c->client[i] : &c->node[i - c->clients].daemon;

    c->counts->freezes++;
    sim_trace(&c->world, "%s is paused", sim_who(cl->address).text);
    cl->frozen_until_us = c->world.now_us + duration(c);
}

static void start_client(void *context, uint64_t argument)
{
    struct sim_client *cl = context;

    (void)argument;
    if (!cl->up) sim_client_start(cl);
}

/* Its calls stay open for ever. */
static void end_client(struct sim_client *cl)
{
    struct sim_cluster *c = cl->cluster;

    sim_trace(&c->world, "%s dies", sim_who(cl->address).text);
    c->counts->died++;
    for (struct sim_op *o = cl->ops; o; o = o->next)
        if (o->call && o->kind == HISTORY_GET) history_remove(o->call);
    sim_client_stop(cl);
}

static void kill_client(struct sim_cluster *c)
{
    struct sim_client *cl = &c->client[sim_below(&c->world, c->clients)];

    if (!cl->up) return;
    end_client(cl);
    sim_after(&c->world, duration(c), start_client, cl, 0);
}

void sim_faults_restart_client(struct sim_client *cl)
{
    end_client(cl);
    sim_client_start(cl);
}

static void start_keeper(void *context, uint64_t argument)
{
    struct sim_keeper *k = context;

    (void)argument;
    if (!k->up) sim_keeper_start(k);
}

void sim_faults_stop_keeper(struct sim_cluster *c)
{
    c->counts->keeper_stops++;
    sim_trace(&c->world, "keeper: stops");
    sim_keeper_stop(&c->keeper);
    sim_after(&c->world, duration(c), start_keeper, &c->keeper, 0);
}

static void stop_keeper(struct sim_cluster *c)
{
    if (!c->keeper.up) return;
    sim_faults_stop_keeper(c);
    if (!c->weather.keeper_lost || !has_another_a_map(c, SHERD_NO_NODE) ||
        !sim_chance(&c->world, c->weather.keeper_lost))
        return;
    sim_keeper_lose_file(&c->keeper);
    wipe_node(c); /* the one that carried it */
}

/* It is paused past its lease, or it runs on and is cut off from the lease's back end. */
static void depose_keeper(struct sim_cluster *c)
{
    if (!c->keeper.up || c->keeper.is_file_lost) return;

    uint64_t pause_us = sim_below(&c->world, 2) ? duration(c) : 0;
    sim_keeper_depose(c, pause_us, sim_below(&c->world, DEPOSED_US));
    sim_after(&c->world, sim_below(&c->world, pause_us + 1), start_keeper, &c->keeper, 0);
}

void sim_faults_published(struct sim_cluster *c)
{
    if (c->calm || c->is_staged) return;
    if (c->weather.keeper_slow)
        c->keeper.slow_until_us = c->world.now_us + sim_below(&c->world, c->weather.keeper_slow);
    if (sim_chance(&c->world, c->weather.keeper_deposed * 50000)) depose_keeper(c);
    if (!sim_chance(&c->world, c->weather.keeper_dies)) return;
    c->counts->keeper_died++;
    stop_keeper(c);
}

/* ---- time ---- */

void sim_faults_strike(struct sim_cluster *c)
{
    const struct sim_weather *w = &c->weather;
    const struct {
        uint32_t weight;
        void (*what)(struct sim_cluster *c);
    } faults[] = {
        {w->stop,           stop_node            },
        {w->wipe,           wipe_node            },
        {w->pause,          pause_node           },
        {w->cut,            cut                  },
        {w->halves,         halve                },
        {w->freeze,         freeze               },
        {w->die,            kill_client          },
        {w->jump,           jump                 },
        {w->fill,           fill_node            },
        {w->keeper,         stop_keeper          },
        {w->damage,         damage_partition     },
        {w->namespaces,     sim_namespaces_change},
        {w->keeper_deposed, depose_keeper        },
        {w->drain,          sim_moves_drain      },
    };
    size_t count = sizeof(faults) / sizeof(faults[0]);
    uint64_t total = 0, at = 0;

    for (size_t i = 0; i < count; i++)
        total += faults[i].weight;
    at = sim_below(&c->world, total);
    for (size_t i = 0; total && i < count; i++) {
        if (at < faults[i].weight) {
            faults[i].what(c);
            return;
        }
        at -= faults[i].weight;
    }
}

static void tick(void *context, uint64_t argument)
{
    struct sim_cluster *c = context;
    const struct sim_skips *skips = c->config.skips;
    uint32_t number = c->fault_count++;
    uint64_t saved, gap_us;

    (void)argument;
    if (c->calm) return;
    saved = sim_enter(&c->world, SIM_STREAM_FAULTS + number);
    gap_us = sim_below(&c->world, 2 * c->weather.fault_us);
    if (!skips || (number < skips->fault_count && !sim_has_bit(skips->faults, number)))
        sim_faults_strike(c);
    sim_leave(&c->world, saved);
    sim_after(&c->world, gap_us, tick, c, 0);
}

void sim_faults_start(struct sim_cluster *c) { tick(c, 0); }

/* ---- the calm ---- */

/* Whether each epoch that counts has a write quorum without these nodes. */
static bool can_do_without(const struct sim_cluster *c, uint32_t nodes)
{
    for (uint16_t i = 0; i < c->partitions; i++) {
        const struct sherd_partition *p = &c->keeper.file->map->partitions[i];

        /* It could be handed the slot just as it goes away (PROTOCOL 10). */
        if (p->move.frozen_in != 0 && (nodes >> p->move.target & 1)) return false;
        for (uint32_t j = 0; j < p->open_count; j++) {
            const struct sherd_epoch *x = &p->open[j];
            uint8_t left = 0;
            for (uint32_t rest = x->voters; rest; rest &= rest - 1) {
                uint8_t slot = sherd_slots_first(rest);
                left = (uint8_t)(left + (sim_losses_is_intact(c, i, p, x, slot) &&
                                         !(nodes >> x->node[slot] & 1) &&
                                         !(nodes >> p->node[slot] & 1)));
            }
            struct sherd_quorum quorum = sherd_epoch_quorum(p, x);

            if (left < quorum.q || (c->weather.quorum != 0 && left < quorum.lenient)) return false;
        }
    }
    return true;
}

/* As many as the others can do without, beginning at a random one. */
static uint32_t choose_away(struct sim_cluster *c)
{
    uint8_t first = (uint8_t)sim_below(&c->world, c->nodes);
    uint32_t away = 0;

    for (uint8_t i = 0; i < c->nodes; i++) {
        uint32_t more = away | UINT32_C(1) << (first + i) % c->nodes;
        if (can_do_without(c, more)) away = more;
    }
    return away;
}

void sim_faults_take_away(struct sim_cluster *c, uint32_t nodes, bool loses_state)
{
    c->away |= nodes;
    for (uint8_t i = 0; i < c->nodes; i++) {
        if (!(nodes >> i & 1)) continue;
        leave(c, i);
        c->counts->wipes += loses_state;
        if (loses_state) sim_node_wipe(&c->node[i]);
    }
}

void sim_faults_bring_back(struct sim_cluster *c, uint32_t nodes)
{
    for (uint8_t i = 0; i < c->nodes; i++)
        if (nodes >> i & 1) start_node(c, i);
    c->away &= ~nodes;
}

void sim_faults_return(struct sim_cluster *c) { sim_faults_bring_back(c, c->away); }

void sim_faults_end(struct sim_cluster *c)
{
    sim_trace(&c->world, "calm");
    c->calm = true;
    c->calm_us = c->world.now_us;
    c->weather.delay_us = 100;
    memset(c->network.cut_until_us, 0, sizeof(c->network.cut_until_us));
    if (c->weather.jump) sim_faults_set_clocks(c);
    /* Who holds a namespace that is about to be made is not known yet. */
    if (c->plan.away && !c->lossy && !c->shed && c->keeper.machine.change.action == 0)
        c->away = choose_away(c);
    c->counts->away += c->away != 0;
    for (uint8_t i = 0; i < c->nodes; i++) {
        if (c->away >> i & 1)
            leave(c, i);
        else
            start_node(c, i);
        c->node[i].frozen_until_us = c->node[i].daemon.frozen_until_us = 0;
        c->node[i].full_until_us = 0;
    }
    sim_keeper_end_deposed(c);
    c->keeper.slow_until_us = 0;
    start_keeper(&c->keeper, 0);
    for (uint8_t i = 0; i < c->clients; i++) {
        start_client(&c->client[i], 0);
        c->client[i].frozen_until_us = 0;
    }
}

void sim_faults_pause(struct sim_cluster *c, uint64_t time_us)
{
    struct sim_client *frozen = &c->client[0];
    struct sim_client *late = &c->client[1];

    c->idle = true;
    frozen->frozen_until_us = c->world.now_us + time_us + sim_below(&c->world, SIM_SECOND);
    if (c->clients < 2) return;
    sim_client_stop(late);
    late->clock.last = 0;
    sim_clocks_mislead(late, -(int64_t)sim_below(&c->world, 200 * 1000));
    start_client(late, 0);
}
