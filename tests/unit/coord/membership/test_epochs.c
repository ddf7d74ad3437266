/* The keeper's decisions against nodes that run the real partition.c, under random schedules: nodes
 * lose their memory or a part, fall silent, have full disks, seal late, take a peer's map, the
 * keeper is started anew. In *rough* ones it also loses its file, and namespaces are made and
 * dropped. There are no values: that one could have been written is enough.
 *
 * What must hold after every step, for the first partitions of every namespace: once an epoch is
 * live, too few voters for a write answer in any epoch before it, and too few for a read have
 * leases, though all nodes vouch for each other whenever they may; no incarnation is given twice; a
 * takeover misses no epoch that q voters have answered in, or says that something is lost. And when
 * the weather clears, every partition becomes clean with all slots voting; for that an operator
 * removes any store that the keeper refuses. That a takeover ends without him the simulator shows.
 *
 *   test_unit_epochs [--small | FIRST-SEED RUNS]      of the rough ones a third of RUNS */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/membership/map_codec.h"
#include "coord/membership/takeover.h"
#include "coord/replica/partition.h"
#include "coord/replica/read_lease.h"
#include "tests/support/random.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum {
    NODES_MAX = 8,
    WATCHED = 2,               /* partitions of a namespace; `default` has no more */
    WATCHED_ALL = 2 * WATCHED, /* those of `default`, then the first of the other namespace */
    PARTITIONS_MAX = WATCHED + SHERD_NAMESPACE_PARTITIONS,
    MAPS_MAX = 4096,
    STEPS = 400,
    ROUGH_STEPS = 1000,
    CALM_STEPS = 200,
    STEP_MS = 50,
};

struct published {
    struct sherd_map *map;
    uint64_t hash;
    struct published *before;     /* NULL: it is the first */
    bool is_written[WATCHED_ALL]; /* q voters have answered in the epoch that begins here */
};

struct node {
    struct sherd_partitions view;
    struct sherd_partition_state states[PARTITIONS_MAX];
    struct sherd_read_lease lease;
    struct published *held; /* NULL: none */
    uint8_t rebuilt[SHERD_PARTITIONS / 8], scanned[SHERD_PARTITIONS / 8];
    bool silent, refuses, is_full;
};

struct world {
    const struct code *code;
    struct sherd_membership m;
    struct published *held; /* m.map; NULL: none */
    struct published maps[MAPS_MAX];
    unsigned map_count;
    uint32_t term; /* the last in which a keeper has decided anything */
    struct node nodes[NODES_MAX];
    uint64_t seed, now_ms, lives, random;
    uint32_t calm_of, work_of, scan_of, take_of, wipe_of; /* this run's weather: one in so many */
    unsigned act;                                         /* of rough weather, the next */
};

static struct code {
    const char *name;
    uint8_t k, m;
    uint16_t nodes;
    bool is_rough;
} codes[] = {
    {"4+2 on 6",        4, 2, 6, false},
    {"4+2 on 8",        4, 2, 8, false},
    {"1+2 on 3",        1, 2, 3, false},
    {"1+4 on 6",        1, 4, 6, false},
    {"2+4 on 7",        2, 4, 7, false},
    {"2+1 on 3",        2, 1, 3, false},
    {"3+3, no spare",   3, 3, 6, false},
    {"4+2 on 6, rough", 4, 2, 6, true },
    {"1+2 on 5, rough", 1, 2, 5, true },
    {"2+2 on 8, rough", 2, 2, 8, true },
};

#define CHECK(w, condition)                                                                     \
    do {                                                                                        \
        if (!(condition)) fail_msg("seed %llu: %s", (unsigned long long)(w)->seed, #condition); \
    } while (0)

static uint32_t below(struct world *w, uint32_t n)
{
    return (uint32_t)(random_next(&w->random) % n);
}

/* ---- maps ---- */

/* Of those that lead to `x`, the last that is not newer than `version`. NULL: none is. */
static struct published *back_to(struct published *x, uint64_t version)
{
    while (x && x->map->version > version)
        x = x->before;
    return x;
}

static bool leads_to(const struct published *x, struct published *later)
{
    return back_to(later, x->map->version) == x;
}

/* The number of the namespace that has the partition; -1: none has. */
static int owner_of(const struct sherd_map *map, uint16_t partition)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(&map->namespaces, partition);

    return ns ? ns->id : -1;
}

/* Fresh incarnations are above all given before. */
static void check_incarnations(const struct world *w, const struct sherd_map *old,
                               const struct sherd_map *map)
{
    CHECK(w, map->next_incarnation >= old->next_incarnation);
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i], *was = sherd_map_partition(old, i);

        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
            uint8_t slot = sherd_slots_first(rest);

            CHECK(w, p->incarnation[slot] < map->next_incarnation);
            if (p->incarnation[slot] == was->incarnation[slot])
                CHECK(w, p->node[slot] == was->node[slot]);
            else
                CHECK(w, p->incarnation[slot] >= old->next_incarnation);
        }
    }
}

/* m.next, as nodes get it. Two keepers may make the same fence. */
static struct published *publish(struct world *w)
{
    struct published *x = &w->maps[w->map_count];
    size_t size = sherd_map_encoded_max(w->m.next);
    uint8_t *bytes = malloc(size);

    CHECK(w, w->map_count < MAPS_MAX);
    size = sherd_map_encode(w->m.next, bytes, size);
    *x = (struct published){.map = malloc(sherd_map_size(w->m.next->partition_count)),
                            .hash = sherd_map_hash((struct sherd_bytes){bytes, size}),
                            .before = w->held};
    CHECK(w, sherd_map_decode((struct sherd_bytes){bytes, size}, x->map) == 0);
    free(bytes);
    if (x->before) check_incarnations(w, x->before->map, x->map);
    for (struct published *twin = w->maps; twin < x; twin++) {
        if (twin->hash != x->hash) continue;
        free(x->map);
        return twin;
    }
    w->map_count++;
    return x;
}

/* ---- the keeper ---- */

static void restart_keeper(struct world *w)
{
    struct sherd_membership_config config = w->m.config;

    sherd_membership_init(&w->m, &config, w->m.map, w->m.next);
}

/* With this map, or with what is configured. */
static void start_keeper(struct world *w, struct published *x)
{
    struct sherd_map *map = w->m.map;

    w->held = x;
    if (x) {
        sherd_map_copy(map, x->map);
    } else {
        memset(map, 0, sherd_map_size(WATCHED));
        sherd_map_begin(map, w->code->k, w->code->m, WATCHED);
        map->node_count = w->code->nodes;
        for (uint16_t i = 0; i < map->node_count; i++)
            map->nodes[i] = (struct sherd_node){.id = i, .weight = 1, .endpoint = "somewhere"};
    }
    restart_keeper(w);
}

static void keeper_turn(struct world *w)
{
    int effect;

    while ((effect = sherd_membership_step(&w->m, w->now_ms)) != 0) {
        if (effect == SHERD_MEMBERSHIP_PUBLISH) {
            w->m.next->predecessor = w->held ? w->held->hash : 0;
            w->held = publish(w);
            w->term = w->held->map->term;
            sherd_membership_commit(&w->m);
        } else if (effect == SHERD_MEMBERSHIP_FENCE) {
            sherd_map_copy(w->m.next, w->held->map);
            sherd_takeover_fence(w->m.next, w->held->hash);
            w->m.config.provisional = false;
            start_keeper(w, publish(w));
        }
    }
}

/* Without the keeper's file and any map of its term, nothing says which versions were used
 * (PROTOCOL 10). */
static bool is_term_held(const struct world *w, uint16_t except)
{
    for (uint16_t i = 0; i < w->code->nodes; i++)
        if (i != except && w->nodes[i].held && w->nodes[i].view.term >= w->term) return true;
    return false;
}

static void lose_file(struct world *w)
{
    if (!is_term_held(w, SHERD_NO_NODE)) return;
    w->m.config.init = false;
    w->m.config.provisional = true;
    start_keeper(w, NULL);
}

/* Most have a code that few nodes can write by themselves. */
static void change_namespace(struct world *w, enum sherd_namespace_action action)
{
    struct sherd_namespace_change change = {
        .action = (uint8_t)action, .ns = {.name = "other", .k = 1, .m = 2}
    };

    if (below(w, 4) == 0) change.ns.k = 2;
    if (below(w, 4) == 0) change.ns.m = (uint8_t)below(w, 2);
    if (below(w, 4) == 0) change.ns.kind = SHERD_CACHE;
    sherd_membership_change(&w->m, &change, w->now_ms);
}

/* ---- nodes ---- */

static void wipe(struct world *w, uint16_t id)
{
    struct node *n = &w->nodes[id];

    *n = (struct node){.silent = n->silent};
    n->view = (struct sherd_partitions){
        .node = id, .incarnation = ++w->lives, .count = WATCHED, .states = n->states};
}

static void seal(struct world *w, struct node *n, struct published *x)
{
    struct sherd_partition_state before[PARTITIONS_MAX];
    uint8_t drop[SHERD_PARTITIONS / 8];

    if (!x || n->refuses || x->map->version <= n->view.version) return;
    memcpy(before, n->states, sizeof(before));
    if (sherd_partitions_seal(&n->view, x->map, x->hash, drop) < 0) {
        CHECK(w, x->map->term != n->view.term);
        return;
    }
    CHECK(w, !n->held || leads_to(n->held, x));
    n->held = x;
    for (unsigned i = 0; i < n->view.count; i++) {
        if (before[i].epoch == n->states[i].epoch &&
            before[i].incarnation == n->states[i].incarnation)
            continue;
        n->rebuilt[i / 8] &= (uint8_t) ~(1u << i % 8);
        n->scanned[i / 8] &= (uint8_t) ~(1u << i % 8);
    }
}

/* Of one that is not heard the keeper takes the map, or an operator removes the store. */
static void beat(struct world *w, uint16_t id, bool calm)
{
    struct node *n = &w->nodes[id];
    struct sherd_report r = {.node = id,
                             .incarnation = n->view.incarnation,
                             .cluster = n->view.cluster,
                             .map_version = n->view.version,
                             .live = n->view.live,
                             .term = n->view.term,
                             .refuses = n->refuses,
                             .is_full = n->is_full};

    for (uint16_t i = 0; n->held && i < WATCHED; i++)
        if (sherd_partitions_is_forgotten(&n->held->map->partitions[i], id, n->states[i].forgotten))
            r.forgotten[i / 8] |= (uint8_t)(1u << i % 8);
    memcpy(r.rebuilt, n->rebuilt, sizeof(r.rebuilt));
    memcpy(r.scanned, n->scanned, sizeof(r.scanned));
    if (sherd_membership_hear(&w->m, &r, w->now_ms)) return;
    CHECK(w, w->code->is_rough);
    if (w->m.config.provisional && r.map_version > w->m.map->version)
        start_keeper(w, n->held);
    else if (calm)
        wipe(w, id);
}

/* What the keeper has sent: the newest map, or one that is late. LIVE only if it knows the
 * node's map. */
static void hear_keeper(struct world *w, struct node *n, bool calm)
{
    if (calm || below(w, w->take_of) == 0)
        seal(w, n, calm || below(w, 4) || !w->held ? w->held : w->held->before);
    if ((calm || below(w, w->take_of) == 0) && n->held && leads_to(n->held, w->held))
        sherd_partitions_hear_live(&n->view, w->m.map->live);
}

/* Many partitions share a draw: else there would be a map for each. */
static void work(struct world *w, struct node *n, bool calm)
{
    bool rebuilds[WATCHED], scans[WATCHED];

    for (unsigned i = 0; i < WATCHED; i++) {
        rebuilds[i] = calm || (!n->is_full && below(w, w->work_of) == 0);
        scans[i] = calm || below(w, w->scan_of) == 0;
    }
    for (unsigned i = 0; i < n->view.count; i++) {
        if (n->states[i].epoch > n->view.live || n->states[i].incarnation == 0) continue;
        if (rebuilds[i % WATCHED]) n->rebuilt[i / 8] |= (uint8_t)(1u << i % 8);
        if (scans[i % WATCHED]) n->scanned[i / 8] |= (uint8_t)(1u << i % 8);
    }
}

static void node_turn(struct world *w, uint16_t id, bool calm)
{
    struct node *n = &w->nodes[id];
    struct published *shown = w->nodes[below(w, w->code->nodes)].held;

    if (calm) n->silent = n->refuses = n->is_full = false;
    if (n->silent) return;
    if (shown && below(w, 8) == 0 && sherd_map_is_needed(shown->map, n->view.term, n->view.version))
        seal(w, n, shown);
    hear_keeper(w, n, calm);
    work(w, n, calm);
    if (calm || below(w, 4)) beat(w, id, calm);
}

static void renew_leases(struct world *w)
{
    for (uint16_t id = 0; id < w->code->nodes; id++) {
        struct node *n = &w->nodes[id];

        if (!n->held) continue;
        for (uint16_t peer = 0; peer < w->code->nodes; peer++)
            sherd_read_lease_note(&n->lease, n->held->map, n->view.version,
                                  (struct sherd_vouching){peer, w->nodes[peer].view.incarnation,
                                                          w->nodes[peer].view.version, w->now_ms});
        n->view.is_isolated = w->now_ms >= sherd_read_lease_until_ms(&n->lease, n->held->map, id);
    }
}

/* ---- what must hold ---- */

/* Voters of the partition, as it is in `x`, whose nodes answer for it. */
static uint8_t answering(const struct world *w, const struct published *x, uint16_t partition,
                         bool reads)
{
    const struct sherd_partition *p = sherd_map_partition(x->map, partition);
    uint8_t count = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct node *n = &w->nodes[p->node[slot]];
        if (n->states[partition].incarnation == p->incarnation[slot] &&
            sherd_partitions_check(&n->view, partition, p->epoch, slot) == SHERD_REASON_NONE &&
            !(reads && sherd_partitions_lacks_lease(&n->view, partition)))
            count++;
    }
    return count;
}

/* A namespace that was dropped may live on where nobody has heard of that (PROTOCOL 10). */
static void check_epochs(const struct world *w, uint16_t partition)
{
    const struct published *live = back_to(w->held, w->m.map->live);

    if (!live || sherd_map_partition(w->m.map, partition)->lost ||
        owner_of(live->map, partition) != owner_of(w->m.map, partition))
        return;
    for (const struct published *x = live; x; x = x->before) {
        const struct sherd_partition *p = sherd_map_partition(x->map, partition);

        if (owner_of(x->map, partition) != owner_of(live->map, partition)) break;
        if (p->lost || p->epoch == live->map->partitions[partition].epoch) continue;
        CHECK(w, answering(w, x, partition, false) < sherd_partition_quorum(p).q);
        CHECK(w, answering(w, x, partition, true) < sherd_partition_quorum(p).r);
    }
}

static void note_writes(const struct world *w, struct published *x, uint16_t partition)
{
    const struct sherd_partition *p = sherd_map_partition(x->map, partition);

    if (!p->lost && answering(w, x, partition, false) >= sherd_partition_quorum(p).q)
        back_to(x, p->epoch)->is_written[partition] = true;
}

/* Whether the keeper has said, since it missed `x`, that this partition is lost; or one of
 * `default`, where it missed the namespace. */
static bool is_said_to_be_lost(const struct world *w, struct published *x, uint16_t partition)
{
    struct published *fork = x;

    while (fork && !leads_to(fork, w->held))
        fork = fork->before;
    CHECK(w, fork != NULL);
    bool is_known = owner_of(fork->map, partition) == owner_of(x->map, partition);

    for (const struct published *y = w->held; y != fork; y = y->before)
        for (uint16_t i = 0; i < WATCHED_ALL; i++)
            if ((is_known ? i == partition : i < WATCHED) && sherd_map_partition(y->map, i)->lost)
                return true;
    return false;
}

static void check_partition(struct world *w, uint16_t partition)
{
    for (uint16_t i = 0; i < w->code->nodes; i++)
        if (w->nodes[i].held) note_writes(w, w->nodes[i].held, partition);
    if (sherd_takeover_is_under_way(&w->m)) return;
    check_epochs(w, partition);
    for (struct published *x = w->maps; w->code->is_rough && x < w->maps + w->map_count; x++)
        if (x->is_written[partition] && !leads_to(x, w->held))
            CHECK(w, is_said_to_be_lost(w, x, partition));
}

static void check_healed(const struct world *w)
{
    const struct sherd_map *map = w->m.map;

    CHECK(w, !sherd_takeover_is_under_way(&w->m) && map->live == map->version);
    for (const struct sherd_partition *p = map->partitions;
         p < map->partitions + map->partition_count; p++)
        CHECK(w, p->k == 0 || (sherd_partition_is_clean(p) &&
                               sherd_slots_count(p->voters) == sherd_partition_slots(p)));
}

/* ---- schedules ---- */

static void weather(struct world *w)
{
    uint16_t id = (uint16_t)below(w, w->code->nodes);
    struct node *n = &w->nodes[id];

    switch (below(w, w->calm_of)) {
    case 0:
    case 1:
        if (below(w, w->wipe_of) == 0 && (!w->m.config.provisional || is_term_held(w, id)))
            wipe(w, id);
        break;
    case 2:
    case 3: n->silent = true; break;
    case 4:
    case 5:
    case 6: n->silent = n->refuses = n->is_full = false; break;
    case 7: restart_keeper(w); break;
    case 8: w->now_ms += 20000; break;
    case 9: n->refuses = below(w, w->wipe_of) == 0; break;
    case 10: n->is_full = true; break;
    case 11:
        if (below(w, w->wipe_of) == 0)
            sherd_partitions_forget(&n->view, (uint16_t)below(w, WATCHED));
        break;
    default:
        if (below(w, 4) == 0) sherd_membership_accept_loss(&w->m);
        break;
    }
}

/* What is worst for a takeover: half of the nodes are silent, a namespace is made without them,
 * one more falls silent, the file is lost, and the next keeper hears just those that the last did
 * not. Each act may be left out. */
static void rough_weather(struct world *w)
{
    enum { RETURN, DROP, HALVE, CREATE, LEAVE, LOSE, ACTS };
    static const uint8_t waits[ACTS] = {8, 12, 8, 4, 1, 12}; /* steps before each, on average */
    unsigned act = w->act % ACTS;

    if (below(w, waits[act]) != 0) return;
    w->act++;
    if (below(w, 5) == 0) return;
    if (act == DROP) change_namespace(w, SHERD_NAMESPACE_DROP);
    if (act == CREATE) change_namespace(w, SHERD_NAMESPACE_CREATE);
    if (act == HALVE) w->now_ms += SHERD_ALIVE_MS;
    if (act == LOSE) lose_file(w);
    for (struct node *n = w->nodes; n < w->nodes + w->code->nodes; n++) {
        if (act == RETURN) n->silent = false;
        if (act == HALVE) n->silent = below(w, 2);
        if (act == LEAVE) n->silent |= below(w, 4) == 0;
        /* Who has the newest map mostly falls silent; all others return. */
        if (act == LOSE) n->silent = n->held == &w->maps[w->map_count - 1] && below(w, 8);
    }
}

static void step(struct world *w, bool calm)
{
    w->now_ms += STEP_MS;
    if (!calm) weather(w);
    if (!calm && w->code->is_rough && w->map_count > 0) rough_weather(w);
    for (uint16_t i = 0; i < w->code->nodes; i++)
        node_turn(w, i, calm);
    renew_leases(w);
    keeper_turn(w);
    for (uint16_t i = 0; w->map_count > 0 && i < WATCHED_ALL; i++)
        check_partition(w, i);
}

static void run(const struct code *code, uint64_t seed)
{
    struct world *w = calloc(1, sizeof(*w));

    assert_non_null(w);
    w->code = code;
    w->seed = seed;
    w->random = seed;
    w->now_ms = 1000;
    w->calm_of = 30u << below(w, 4);
    w->work_of = 2u << below(w, 4);
    w->scan_of = w->work_of << (2 + below(w, 7)); /* where none ends, the open epochs fill up */
    w->take_of = 1 + below(w, code->is_rough ? 3 : 8);
    w->wipe_of = code->is_rough ? 1u << below(w, 6) : 1;
    w->m.config =
        (struct sherd_membership_config){.vacate_after_ms = 30000, .init = true, .cluster = 7};
    w->m.map = malloc(sherd_map_size(PARTITIONS_MAX));
    w->m.next = malloc(sherd_map_size(PARTITIONS_MAX));
    start_keeper(w, NULL);
    for (uint16_t i = 0; i < code->nodes; i++)
        wipe(w, i);
    for (int i = 0; i < (code->is_rough ? ROUGH_STEPS : STEPS); i++)
        step(w, false);
    for (int i = 0; i < CALM_STEPS; i++) {
        sherd_membership_accept_loss(&w->m);
        step(w, true);
    }
    check_healed(w);
    for (unsigned i = 0; i < w->map_count; i++)
        free(w->maps[i].map);
    free(w->m.map);
    free(w->m.next);
    free(w);
}

static uint64_t first = 1, runs = 150;

static void test_code(void **state)
{
    const struct code *code = *state;
    uint64_t count = code->is_rough ? (runs + 2) / 3 : runs; /* they take longer */

    for (uint64_t seed = first; seed < first + count; seed++)
        run(code, seed);
}

int main(int argc, char **argv)
{
    struct CMUnitTest tests[LEN(codes)] = {0};

    if (argc > 1 && strcmp(argv[1], "--small") == 0) runs /= 5;
    if (argc > 2) {
        first = strtoull(argv[1], NULL, 10);
        runs = strtoull(argv[2], NULL, 10);
    }
    if (runs == 0) return 2; /* not a number: it would pass, and have run nothing */
    for (size_t i = 0; i < LEN(codes); i++)
        tests[i] = (struct CMUnitTest){
            .name = codes[i].name, .test_func = test_code, .initial_state = &codes[i]};
    return cmocka_run_group_tests_name("epochs", tests, NULL, NULL);
}
