/* Planned moves: the keeper's machine together with the nodes' views of the map (PROTOCOL 7.15). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/membership/move.h"
#include "coord/membership/takeover.h"
#include "coord/replica/partition.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NODES_MAX = 9, PARTITIONS_MAX = 256, CLUSTER = 7, TICK_MS = 10, VACATE_MS = 30000 };

/* A script begins with one live partition and one spare node. The nodes have letters: a is the
 * holder that is drained, b the spare, c and d are other holders.
 *   P L -  a step publishes, says LIVE, does nothing   +MS    time passes, without steps
 *   S sN   everybody who is heard, or N, seals         K      the keeper restarts
 *   xN bN  N falls silent, is back                     wN fN  N loses its state, or the partition
 *   oN     N is full, until bN                         dN     N drains
 *   r c    b reports that it has caught up, has all    Z      rebalancing is paused, or resumed
 *   T      the keeper's state is lost, and it publishes the fence
 *   =W     the move: n none, c copying, f frozen, h handed over
 *   ?N !N  N serves, refuses                           kN eN  N has kept its records, dropped them
 */
static struct row {
    const char *name;
    uint8_t k, m;
    const char *script;
} rows[] = {
/* clang-format off */
#define COPYING "da P =c S +100 - "
#define FROZEN COPYING "r P =f S "
    {"a balanced cluster moves nothing", 4, 2, "+90000 - =n"},
    {"the holder serves while the target copies", 4, 2, COPYING "?a ?c !b +90000 - =c"},
    {"all holders pause, and the target keeps its copy", 4, 2,
     FROZEN "!a !c - c P =h S L ?b ?c !a kb ka"},
    {"no vote is lost without parity", 2, 0, FROZEN "c P =h S L ?b -"},
    {"... nor with a single copy", 1, 0, FROZEN "c P =h S L ?b -"},
    {"the others serve again after a second", 4, 2, FROZEN "+900 !c +200 ?c !a +90000 !a"},
    {"... but pause for the next freeze", 4, 2, FROZEN "+1100 P S ?a r +1000 P =f S !c"},
    {"a slow target is thawed, and waits longer each time", 4, 2,
     FROZEN "+900 - +100 P =c S kb r +900 - +100 P =f S +1000 P S r +1900 - +100 P =f"},
    {"a copy counts only for its own freeze", 4, 2,
     FROZEN "+1000 P =c c sa r sb r +1000 P =f c sa sc sd - sb - c P =h"},
    {"the target's seal does not end the old epoch", 1, 2, FROZEN "c P =h sb sc +500 - sa L"},
    {"a hand-over waits for an absent holder, and is thawed", 4, 2, FROZEN "xc +1100 c P =c"},
    {"a restart of the keeper loses nothing", 4, 2, FROZEN "K - c P =h K S L"},
    {"a restart of a node keeps the move", 4, 2, COPYING "xc xb +20000 - =c bc bb r P =f"},
    {"nothing is frozen while a holder is away", 4, 2, COPYING "xc +1100 r - bc P =f"},
    {"a target that is out ends the move", 4, 2, COPYING "xb +30000 P =n bb S eb"},
    {"... and so does one without its state", 4, 2, FROZEN "c wb P =n S ?a"},
    {"... or with a damaged copy", 4, 2, FROZEN "c fb P =n S ?a"},
    {"... or that drains", 4, 2, COPYING "db P =n S eb"},
    {"a full target is left alone for a while", 4, 2, COPYING "ob P =n S bb +900 - +100 P =c"},
    {"a copy that is damaged too late is no voter", 4, 2, FROZEN "c P fb S !b L P =n"},
    {"a repair ends the move", 4, 2, FROZEN "c wc P =n S L ?a eb"},
    {"a paused move waits", 4, 2, COPYING "Z P S r +5000 - =c Z P =f"},
    {"... and none begins", 4, 2, "Z da P S +5000 - =n"},
    {"a draining node is waited for only briefly", 4, 2, "Z da P S xa +2900 - +100 P"},
    {"a takeover ends a move", 4, 2, FROZEN "c T S P =n S ?a eb"},
    {"a takeover waits for the old holder", 1, 2, FROZEN "c P sb sd wc xa T sb sc sd - ba sa P =h S +500 L"},
    /* clang-format on */
};

struct node {
    struct sherd_partitions all;
    struct sherd_partition_state states[PARTITIONS_MAX];
    struct sherd_report report;
    bool is_silent, has_dropped;
};

struct rig {
    struct sherd_membership m;
    struct sherd_membership_config config;
    struct node nodes[NODES_MAX];
    uint16_t letters[4];
    uint64_t now_ms;
};

static void set_bit(uint8_t *bits, uint16_t i, bool value)
{
    bits[i / 8] = (uint8_t)((bits[i / 8] & ~(1u << i % 8)) | (unsigned)value << i % 8);
}

static void wipe(struct rig *r, uint16_t id)
{
    struct node *n = &r->nodes[id];
    uint64_t incarnation = n->all.incarnation + 100 + id;

    memset(n, 0, sizeof(*n));
    n->all.node = n->report.node = id;
    n->all.incarnation = n->report.incarnation = incarnation;
    n->all.states = n->states;
}

static void report(struct rig *r)
{
    for (struct node *n = r->nodes; n < r->nodes + r->m.map->node_count; n++) {
        n->report.cluster = n->all.cluster;
        n->report.map_version = n->all.version;
        n->report.live = n->all.live;
        n->report.term = n->all.term;
        set_bit(n->report.forgotten, 0,
                sherd_partitions_is_forgotten(&r->m.map->partitions[0], n->all.node,
                                              n->states[0].forgotten));
        sherd_partitions_tick(&n->all, r->now_ms);
        if (!n->is_silent) sherd_membership_hear(&r->m, &n->report, r->now_ms);
    }
}

static void seal(struct rig *r, struct node *n)
{
    struct sherd_partition_state before[PARTITIONS_MAX];
    uint8_t drop[SHERD_PARTITIONS / 8];

    memcpy(before, n->states, sizeof(before));
    assert_int_equal(sherd_partitions_seal(&n->all, r->m.map, r->m.map->version, drop), 0);
    n->has_dropped = drop[0] & 1;
    for (uint16_t i = 0; i < r->m.map->partition_count; i++) {
        if (sherd_partition_state_keeps_work(&before[i], &n->states[i])) continue;
        set_bit(n->report.rebuilt, i, false);
        set_bit(n->report.scanned, i, false);
    }
}

static void seal_all(struct rig *r)
{
    for (struct node *n = r->nodes; n < r->nodes + r->m.map->node_count; n++)
        if (!n->is_silent) seal(r, n);
}

/* A map's version stands for its hash. */
static int step(struct rig *r)
{
    report(r);

    int effect = sherd_membership_step(&r->m, r->now_ms);

    if (effect == SHERD_MEMBERSHIP_PUBLISH) {
        r->m.next->predecessor = r->m.map->version;
        sherd_membership_commit(&r->m);
    }
    for (uint16_t i = 0; effect == SHERD_MEMBERSHIP_LIVE && i < r->m.map->node_count; i++)
        sherd_partitions_hear_live(&r->nodes[i].all, r->m.map->live);
    return effect;
}

static void pass(struct rig *r, uint64_t time_ms)
{
    report(r);
    for (uint64_t until_ms = r->now_ms + time_ms; r->now_ms < until_ms;) {
        r->now_ms += 100;
        report(r);
    }
}

static struct rig *rig_new(uint8_t k, uint8_t m, uint16_t nodes, uint16_t partitions)
{
    struct rig *r = calloc(1, sizeof(*r));
    struct sherd_map *map = calloc(1, sherd_map_size(partitions));

    assert_true(r && map);
    sherd_map_begin(map, k, m, partitions);
    map->node_count = nodes;
    for (uint16_t i = 0; i < nodes; i++) {
        map->nodes[i] = (struct sherd_node){.id = i, .weight = i < k + m};
        wipe(r, i);
    }
    r->config = (struct sherd_membership_config){
        .vacate_after_ms = VACATE_MS, .init = true, .rebalances = true, .cluster = CLUSTER};
    r->now_ms = 1000;
    sherd_membership_init(&r->m, &r->config, map, calloc(1, sherd_map_size(partitions)));
    assert_int_equal(step(r), SHERD_MEMBERSHIP_PUBLISH);
    seal_all(r);
    assert_int_equal(step(r), SHERD_MEMBERSHIP_LIVE);
    for (uint16_t i = 0; i < nodes; i++) /* the others are added */
        map->nodes[i].weight = 1;
    pass(r, SHERD_ALIVE_MS);
    return r;
}

static void rig_free(struct rig *r)
{
    free(r->m.map);
    free(r->m.next);
    free(r);
}

static char stage_of(const struct rig *r)
{
    const struct sherd_partition *p = &r->m.map->partitions[0];

    if (p->move.incarnation != 0) return p->move.frozen_in != 0 ? 'f' : 'c';
    if (p->lost || p->node[0] != r->letters[1] || p->learners != 0) return 'n';
    assert_int_equal(p->open_count, 2);
    assert_int_equal(p->open[0].incarnation[0], p->incarnation[0]);
    return 'h';
}

static bool serves(const struct node *n)
{
    return sherd_partitions_check(&n->all, 0, n->states[0].epoch, n->states[0].slot) ==
           SHERD_REASON_NONE;
}

/* These return whether what the script expects holds. */
static bool do_to_node(struct rig *r, char what, uint16_t id)
{
    struct node *n = &r->nodes[id];

    switch (what) {
    case 's': seal(r, n); break;
    case 'x': n->is_silent = true; break;
    case 'b': n->is_silent = n->report.is_full = false; break;
    case 'w': wipe(r, id); break;
    case 'f': sherd_partitions_forget(&n->all, 0); break;
    case 'o': n->report.is_full = true; break;
    case 'd':
        r->m.map->nodes[id].state = SHERD_NODE_DRAINING;
        r->m.config.republish = true;
        break;
    case '?': return serves(n);
    case '!': return !serves(n);
    case 'k': return !n->has_dropped;
    case 'e': return n->has_dropped;
    default: return false;
    }
    return true;
}

static bool do_word(struct rig *r, const char *word)
{
    struct sherd_report *target = &r->nodes[r->letters[1]].report;

    switch (word[0]) {
    case 'P': return step(r) == SHERD_MEMBERSHIP_PUBLISH;
    case 'L': return step(r) == SHERD_MEMBERSHIP_LIVE;
    case '-': return step(r) == 0;
    case '=': return stage_of(r) == word[1];
    case '+': pass(r, strtoul(word + 1, NULL, 10)); break;
    case 'S': seal_all(r); break;
    case 'r': target->rebuilt[0] = 1; break;
    case 'c': target->scanned[0] = 1; break;
    case 'Z':
        r->m.map->is_rebalance_paused = !r->m.map->is_rebalance_paused;
        r->m.config.republish = true;
        break;
    case 'T':
    case 'K':
        if (word[0] == 'T') sherd_takeover_fence(r->m.map, r->m.map->version);
        sherd_membership_init(&r->m, &r->config, r->m.map, r->m.next);
        break;
    default: return do_to_node(r, word[0], r->letters[word[1] - 'a']);
    }
    return true;
}

static void run_row(void **state)
{
    const struct row *row = *state;
    uint16_t n = row->k + row->m;
    struct rig *r = rig_new(row->k, row->m, n + 1, 1);
    const struct sherd_partition *p = &r->m.map->partitions[0];

    memcpy(r->letters, (uint16_t[]){p->node[0], n, p->node[1], p->node[2]}, sizeof(r->letters));
    for (const char *at = row->script; *at != '\0'; at += strspn(at, " ")) {
        if (!do_word(r, at)) fail_msg("not as expected from: %s", at);
        at += strcspn(at, " ");
    }
    rig_free(r);
}

/* Every copy and scan is done at once. */
static void work(struct rig *r)
{
    for (struct node *n = r->nodes; n < r->nodes + NODES_MAX; n++)
        for (uint16_t i = 0; i < r->m.map->partition_count; i++) {
            const struct sherd_partition_state *s = &n->states[i];

            set_bit(n->report.rebuilt, i, s->incoming != 0);
            set_bit(n->report.scanned, i, s->incoming != 0 ? s->frozen_in != 0 : !s->clean);
        }
}

/* Returns the number of frozen partitions. */
static unsigned check_limits(const struct sherd_map *map)
{
    unsigned busy[NODES_MAX] = {0}, frozen = 0;

    for (const struct sherd_partition *p = map->partitions; p < map->partitions + PARTITIONS_MAX;
         p++) {
        if (p->move.incarnation == 0) continue;
        frozen += p->move.frozen_in != 0;
        assert_in_range(++busy[p->move.target], 1, SHERD_MOVES_PER_NODE);
        assert_in_range(++busy[p->node[p->move.slot]], 1, SHERD_MOVES_PER_NODE);
    }
    assert_in_range(frozen, 0, PARTITIONS_MAX / SHERD_FROZEN_SHARE);
    return frozen;
}

static void test_six_nodes_become_nine(void **state)
{
    enum { FEWEST_MOVES = 3 * PARTITIONS_MAX * 6 / NODES_MAX, WITHIN_MS = 15000 };
    struct rig *r = rig_new(4, 2, NODES_MAX, PARTITIONS_MAX);
    uint32_t first_incarnation = r->m.map->next_incarnation;
    bool usable[SHERD_NODES_MAX];
    unsigned frozen = 0;

    (void)state;
    for (uint64_t until_ms = r->now_ms + WITHIN_MS; r->now_ms < until_ms; r->now_ms += TICK_MS) {
        if (step(r) != SHERD_MEMBERSHIP_PUBLISH) continue;
        frozen += check_limits(r->m.map);
        seal_all(r);
        work(r);
    }
    memset(usable, true, sizeof(usable));
    assert_int_equal(sherd_balance_plan(&r->m.balance, r->m.map, usable), 0);
    for (uint16_t i = 0; i < r->m.map->partition_count; i++) {
        assert_true(sherd_partition_is_clean(&r->m.map->partitions[i]));
        assert_int_equal(r->m.map->partitions[i].move.incarnation, 0);
    }
    assert_int_equal(frozen, r->m.map->next_incarnation - first_incarnation);
    assert_in_range(frozen, FEWEST_MOVES - 3, FEWEST_MOVES * 11 / 10);
    assert_in_range(r->m.map->version, 1, 150);
    rig_free(r);
}

int main(void)
{
    struct CMUnitTest tests[1 + LEN(rows)] = {cmocka_unit_test(test_six_nodes_become_nine)};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[1 + i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("move", tests, NULL, NULL);
}
