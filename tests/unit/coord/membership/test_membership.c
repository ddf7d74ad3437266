/* The keeper's decisions: those of membership_rows.h, and some others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/map/retained.h"
#include "coord/membership/membership.h"
#include "coord/membership/newcomer.h"
#include "tests/unit/coord/membership/membership_rows.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { CLUSTER = 77, VACATE_MS = 30000, BEAT_MS = 100 };

struct node {
    uint64_t incarnation, version;
    uint8_t rebuilt[SHERD_PARTITIONS / 8], scanned[SHERD_PARTITIONS / 8];
    uint8_t was_rebuilt[SHERD_PARTITIONS / 8], forgotten[SHERD_PARTITIONS / 8];
    uint8_t frozen[SHERD_PARTITIONS / 8], retained[SHERD_PARTITIONS];
    unsigned starts;
    bool silent, is_starting, refuses, is_full;
    uint8_t pressed_tiers;
};

struct world {
    const struct row *row;
    struct sherd_membership m;
    struct sherd_map *map, *next;
    struct sherd_map *held; /* what the nodes saw last, to know which epochs changed */
    struct node nodes[SHERD_NODES_MAX];
    uint64_t now_ms, lives;
    uint32_t lacking; /* partitions whose audits fail */
    bool audits_hang, has_disks;
};

static struct sherd_map *map_new(const struct row *row)
{
    struct sherd_map *map = calloc(1, sherd_map_size(SHERD_PARTITIONS));

    assert_non_null(map);
    sherd_map_begin(map, row->k, row->m, row->partitions);
    map->node_count = row->nodes;
    for (uint16_t i = 0; i < row->nodes; i++) {
        map->nodes[i].id = i;
        map->nodes[i].weight = 1;
        snprintf(map->nodes[i].endpoint, sizeof(map->nodes[i].endpoint), "node %u", i);
    }
    return map;
}

static void beat(struct world *w, uint16_t id)
{
    struct node *n = &w->nodes[id];
    struct sherd_report r = {.node = id,
                             .incarnation = n->incarnation,
                             .map_version = n->version,
                             .serial = w->has_disks,
                             .refuses = n->refuses,
                             .is_full = n->is_full,
                             .pressed_tiers = n->pressed_tiers};

    if (n->is_starting)
        sherd_membership_hear_starting(&w->m, sherd_newcomer_hash(w->map->nodes[id].endpoint),
                                       n->starts, w->now_ms);
    if (n->silent) return;
    r.cluster = n->version != 0 ? CLUSTER : 0;
    memcpy(r.rebuilt, n->rebuilt, sizeof(r.rebuilt));
    memcpy(r.scanned, n->scanned, sizeof(r.scanned));
    memcpy(r.was_rebuilt, n->was_rebuilt, sizeof(r.was_rebuilt));
    memcpy(r.forgotten, n->forgotten, sizeof(r.forgotten));
    memcpy(r.frozen, n->frozen, sizeof(r.frozen));
    memcpy(r.retained, n->retained, sizeof(r.retained));
    assert_true(sherd_membership_hear(&w->m, &r, w->now_ms));
}

/* Whether there were any. */
static bool do_audits(struct world *w)
{
    bool any = false;

    for (uint16_t i = 0; !w->audits_hang && i < w->map->partition_count; i++) {
        if (!sherd_audit_is_due(&w->m.audits[i], w->now_ms)) continue;
        sherd_membership_audited(&w->m, i, !(w->lacking >> i & 1));
        any = true;
    }
    return any;
}

static int step(struct world *w)
{
    int effect;

    for (uint16_t i = 0; i < w->row->nodes; i++)
        beat(w, i);
    effect = sherd_membership_step(&w->m, w->now_ms);
    return effect == 0 && do_audits(w) ? sherd_membership_step(&w->m, w->now_ms) : effect;
}

static void check_voter(const struct sherd_partition *p, uint8_t slot)
{
    const struct sherd_epoch *newest = &p->open[p->open_count - 1];

    assert_int_equal(newest->node[slot], p->node[slot]);
    assert_int_equal(newest->incarnation[slot], p->incarnation[slot]);
}

/* No two memories of a partition share an incarnation, or a node. */
static void check_holders(const struct sherd_partition *p)
{
    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
        uint8_t a = sherd_slots_first(rest);

        assert_int_not_equal(p->incarnation[a], 0);
        for (uint32_t others = rest & (rest - 1); others != 0; others &= others - 1) {
            uint8_t b = sherd_slots_first(others);
            assert_int_not_equal(p->incarnation[a], p->incarnation[b]);
            assert_int_not_equal(p->node[a], p->node[b]);
        }
        if (sherd_slots_has(p->voters, a)) check_voter(p, a);
    }
}

static void check_map(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        const struct sherd_epoch *newest = &p->open[p->open_count - 1];

        assert_int_equal(p->voters & p->learners, 0);
        assert_true(sherd_slots_count(p->voters) >= p->k);
        assert_int_equal(newest->epoch, p->epoch);
        assert_int_equal(newest->voters, p->voters);
        check_holders(p);
    }
}

static void expect(struct world *w, int effect, const char *at)
{
    int got = step(w);

    if (got != effect) fail_msg("step gave %d instead of %d at \"%s\"", got, effect, at);
    if (got != SHERD_MEMBERSHIP_PUBLISH) return;
    sherd_membership_commit(&w->m);
    check_map(w->map);
}

static bool same_life(const struct world *w, uint16_t partition, uint16_t id)
{
    const struct sherd_partition *p = &w->map->partitions[partition];
    const struct sherd_partition *old = &w->held->partitions[partition];
    int slot = sherd_partition_slot_of(p, id), before = sherd_partition_slot_of(old, id);

    return slot >= 0 && before >= 0 && p->incarnation[slot] == old->incarnation[before];
}

/* As partition.h asks of a node: work of another epoch or memory is forgotten at the seal. */
static void seal(struct world *w, uint16_t id)
{
    struct node *n = &w->nodes[id];

    if (n->silent || n->refuses || n->version == w->map->version) return;
    n->version = w->map->version;
    for (uint16_t i = 0; i < w->row->partitions; i++) {
        bool same = same_life(w, i, id);
        const struct sherd_partition *p = &w->map->partitions[i];
        int slot = sherd_partition_slot_of(p, id);
        if (w->has_disks && slot >= 0 && sherd_slots_has(p->voters, (uint8_t)slot))
            n->retained[i] = sherd_retained_of((uint8_t)slot, true);
        if (!same) n->forgotten[i / 8] &= (uint8_t) ~(1u << i % 8);
        if (same && w->map->partitions[i].epoch == w->held->partitions[i].epoch) continue;
        n->rebuilt[i / 8] &= (uint8_t) ~(1u << i % 8);
        n->was_rebuilt[i / 8] &= (uint8_t) ~(1u << i % 8);
        n->frozen[i / 8] &= (uint8_t) ~(1u << i % 8);
        n->scanned[i / 8] &= (uint8_t) ~(1u << i % 8);
    }
}

static void seal_all(struct world *w)
{
    for (uint16_t i = 0; i < w->row->nodes; i++)
        seal(w, i);
    memcpy(w->held, w->map, sherd_map_size(w->row->partitions));
}

static void wait(struct world *w, uint64_t ms)
{
    for (uint64_t end = w->now_ms + ms; w->now_ms < end;) {
        w->now_ms += end - w->now_ms < BEAT_MS ? end - w->now_ms : BEAT_MS;
        for (uint16_t i = 0; i < w->row->nodes; i++)
            beat(w, i);
    }
}

static void wipe(struct world *w, uint16_t id)
{
    w->nodes[id] = (struct node){.incarnation = ++w->lives};
}

static void restart_keeper(struct world *w)
{
    struct sherd_membership_config config = w->m.config;

    sherd_membership_init(&w->m, &config, w->map, w->next);
    assert_int_equal(sherd_membership_step(&w->m, w->now_ms), 0);
}

static void look(const struct world *w, uint16_t partition, char *out)
{
    const struct sherd_partition *p = &w->map->partitions[partition];

    for (uint16_t i = 0; i < w->row->nodes; i++) {
        int slot = sherd_partition_slot_of(p, i);
        if (slot < 0)
            out[i] = '.';
        else if (p->incarnation[slot] < w->map->nodes[i].since)
            out[i] = '?';
        else
            out[i] = sherd_slots_has(p->voters, (uint8_t)slot) ? 'V' : 'L';
    }
    sprintf(out + w->row->nodes, "%u%s", p->open_count, p->lost ? "lost" : "");
}

static const char *read_number(const char *at, uint64_t *out)
{
    char *end = NULL;

    *out = strtoull(at, &end, 10);
    return end;
}

static const char *set_bits(uint8_t *bits, const char *at)
{
    uint64_t i = 0;

    if (*at != '/') {
        memset(bits, 0xff, SHERD_PARTITIONS / 8);
        return at;
    }
    at = read_number(at + 1, &i);
    bits[i / 8] |= (uint8_t)(1u << i % 8);
    return at;
}

static const char *check_look(const struct world *w, const char *at)
{
    char want[64] = "", got[64];
    size_t size = w->row->nodes;

    size += strspn(at + size, "0123456789");
    if (strncmp(at + size, "lost", 4) == 0) size += 4;
    memcpy(want, at, size);
    look(w, 0, got);
    assert_string_equal(got, want);
    return at + size;
}

static const char *run_verb(struct world *w, const char *at)
{
    char verb = *at++;
    uint16_t id = (uint16_t)(strchr("wxbguosrecflhzpqy", verb) ? *at++ - '0' : 0);
    struct node *n = &w->nodes[id];
    uint64_t ms = 0;

    switch (verb) {
    case ' ': break;
    case 'w': wipe(w, id); break;
    case 'x':
    case 'g':
        n->silent = true;
        n->is_starting = verb == 'g';
        n->starts += n->is_starting;
        break;
    case 'u': n->refuses = true; break;
    case 'o': n->is_full = true; break;
    case 'b': n->silent = n->is_starting = n->is_full = n->refuses = false; break;
    case 'p': n->pressed_tiers ^= 1U << SHERD_TIER_DISK; break;
    case 'q': n->pressed_tiers ^= 1U << SHERD_TIER_MEMORY; break;
    case 'V': w->m.config.needed_after_ms = 0; break;
    case 's': seal(w, id); break;
    case 'S': seal_all(w); break;
    case 'r': at = set_bits(n->rebuilt, at); break;
    case 'e': at = set_bits(n->was_rebuilt, at); break;
    case 'c': at = set_bits(n->scanned, at); break;
    case 'f': at = set_bits(n->forgotten, at); break;
    case 'l': w->lacking |= 1u << id; break;
    case 'h': w->lacking &= ~(1u << id); break;
    case 'y': n->retained[0] |= SHERD_RETAINED_OFFERED; break;
    case 'z': at = set_bits(n->frozen, at); break;
    case 'D': w->has_disks = true; break;
    case 'M': w->map->namespaces.list[0].tier = SHERD_TIER_MEMORY; break;
    case 'H': w->audits_hang = !w->audits_hang; break;
    case 'C': w->map->namespaces.list[0].kind = SHERD_CACHE; break;
    case 'N': w->map->namespaces.list[0].min_shards = (uint8_t)(*at++ - '0'); break;
    case 'A': sherd_membership_accept_loss(&w->m); break;
    case 'K': restart_keeper(w); break;
    case 'P': expect(w, SHERD_MEMBERSHIP_PUBLISH, at - 1); break;
    case 'F': assert_int_equal(step(w), SHERD_MEMBERSHIP_PUBLISH); break;
    case 'L': expect(w, SHERD_MEMBERSHIP_LIVE, at - 1); break;
    case '-': expect(w, 0, at - 1); break;
    case '!':
        expect(w, SHERD_MEMBERSHIP_PUBLISH, at - 1);
        seal_all(w);
        expect(w, SHERD_MEMBERSHIP_LIVE, at - 1);
        break;
    case '+':
        at = read_number(at, &ms);
        wait(w, ms);
        break;
    case 'T':
        at = read_number(at, &ms);
        w->now_ms += ms;
        break;
    case '=': at = check_look(w, at); break;
    default: fail_msg("no such verb: %c", verb);
    }
    return at;
}

static void world_init(struct world *w, const struct row *row)
{
    struct sherd_membership_config config = {.vacate_after_ms = VACATE_MS,
                                             .move_after_ms = 20 * VACATE_MS,
                                             .needed_after_ms = 3000,
                                             .init = true,
                                             .cluster = CLUSTER};

    memset(w, 0, sizeof(*w));
    w->row = row;
    w->now_ms = 1000;
    w->map = map_new(row);
    w->next = map_new(row);
    w->held = map_new(row);
    sherd_membership_init(&w->m, &config, w->map, w->next);
    for (uint16_t i = 0; i < row->nodes; i++)
        wipe(w, i);
    expect(w, SHERD_MEMBERSHIP_PUBLISH, "bootstrap");
    seal_all(w);
    expect(w, SHERD_MEMBERSHIP_LIVE, "bootstrap");
}

static void world_fini(struct world *w)
{
    free(w->map);
    free(w->next);
    free(w->held);
}

static struct world the_world; /* too large for a stack */

/* Before the first map. */
static void world_begin(struct world *w, const struct row *row, uint64_t now_ms)
{
    memset(w, 0, sizeof(*w));
    w->row = row;
    w->now_ms = now_ms;
    w->map = map_new(row);
    w->next = map_new(row);
}

static void run_row(void **state)
{
    const struct row *row = *state;

    world_init(&the_world, row);
    for (const char *at = row->script; *at;)
        at = run_verb(&the_world, at);
    world_fini(&the_world);
}

/* The first map gives every node its share within 10 %, where hashing alone would not. */
static void test_first_map_is_balanced(void **state)
{
    const uint16_t counts[] = {7, 12, 20, 32, 64};

    (void)state;
    for (size_t i = 0; i < LEN(counts); i++) {
        struct row row = {"", 4, 2, counts[i], SHERD_PARTITIONS, ""};
        unsigned held[SHERD_NODES_MAX] = {0}, share = SHERD_PARTITIONS * 6 / counts[i];

        world_init(&the_world, &row);
        for (uint16_t p = 0; p < row.partitions; p++)
            for (uint8_t s = 0; s < 6; s++)
                held[the_world.map->partitions[p].node[s]]++;
        for (uint16_t n = 0; n < counts[i]; n++) {
            assert_int_equal(the_world.map->nodes[n].weight, 1);
            assert_in_range(held[n], share - share / 10 - 1, share + share / 10 + 1);
        }
        world_fini(&the_world);
    }
}

static bool hear(struct world *w, uint16_t node, uint64_t incarnation, uint64_t cluster,
                 uint64_t version)
{
    struct sherd_report r = {
        .node = node, .incarnation = incarnation, .cluster = cluster, .map_version = version};

    return sherd_membership_hear(&w->m, &r, w->now_ms);
}

static void test_reports_that_do_not_fit(void **state)
{
    const struct row row = {"", 4, 2, 6, 1, ""};

    (void)state;
    world_init(&the_world, &row);
    assert_false(hear(&the_world, 6, 1, CLUSTER, 1));
    assert_false(hear(&the_world, UINT16_MAX, 1, CLUSTER, 1));
    assert_false(hear(&the_world, 0, 0, 0, 0));
    assert_false(hear(&the_world, 0, 1, CLUSTER + 1, 1));
    assert_false(hear(&the_world, 0, 1, CLUSTER, 2)); /* newer than the keeper's own */
    assert_false(hear(&the_world, 0, 9, 0, 1));       /* a map, but of no cluster */
    assert_false(hear(&the_world, 0, 1, 0, 0));       /* delayed: it has said version 1 since */
    assert_true(hear(&the_world, 0, 1, CLUSTER, 1));

    assert_true(hear(&the_world, 0, 99, 0, 0)); /* a new life: what the old one said arrives late */
    assert_false(hear(&the_world, 0, 1, CLUSTER, 1));
    assert_int_equal(the_world.m.members[0].incarnation, 99);
    assert_true(hear(&the_world, 0, 100, 0, 0));
    assert_false(hear(&the_world, 0, 1, CLUSTER, 1)); /* ... and later still */
    world_fini(&the_world);
}

static void test_no_first_map_until_all_are_heard(void **state)
{
    const struct row row = {"", 4, 2, 6, 1, ""};
    struct sherd_membership_config config = {.vacate_after_ms = VACATE_MS, .cluster = CLUSTER};

    (void)state;
    world_begin(&the_world, &row, 5);
    sherd_membership_init(&the_world.m, &config, the_world.map, the_world.next);
    for (uint16_t i = 0; i < 6; i++)
        assert_true(hear(&the_world, i, i + 1u, 0, 0));
    assert_int_equal(sherd_membership_step(&the_world.m, the_world.now_ms),
                     0); /* not told to make one */

    config.init = true;
    sherd_membership_init(&the_world.m, &config, the_world.map, the_world.next);
    for (uint16_t i = 0; i < 6; i++) {
        assert_int_equal(sherd_membership_step(&the_world.m, the_world.now_ms), 0);
        assert_true(hear(&the_world, i, i + 1u, 0, 0));
    }
    assert_int_equal(sherd_membership_step(&the_world.m, the_world.now_ms),
                     SHERD_MEMBERSHIP_PUBLISH);
    assert_int_equal(the_world.next->cluster, CLUSTER);
    assert_int_equal(the_world.next->version, 1);
    assert_int_equal(the_world.next->live, 0);
    assert_int_equal(the_world.map->version, 0); /* until it is durable */
    world_fini(&the_world);
}

/* Nodes of weight 0 carry no slots: the others must be enough. */
static void test_weight_0_holds_nothing(void **state)
{
    struct sherd_membership_config config = {
        .vacate_after_ms = VACATE_MS, .cluster = CLUSTER, .init = true};

    (void)state;
    for (uint16_t nodes = 6; nodes <= 7; nodes++) {
        const struct row row = {"", 4, 2, nodes, 1, ""};

        world_begin(&the_world, &row, 0);
        the_world.map->nodes[3].weight = 0;
        sherd_membership_init(&the_world.m, &config, the_world.map, the_world.next);
        for (uint16_t i = 0; i < nodes; i++) /* time 0 is a time like any other */
            assert_true(hear(&the_world, i, i + 1u, 0, 0) && the_world.m.members[i].heard_ms != 0);
        assert_int_equal(sherd_membership_step(&the_world.m, the_world.now_ms),
                         nodes == 6 ? 0 : SHERD_MEMBERSHIP_PUBLISH);
        for (uint8_t slot = 0; nodes == 7 && slot < 6; slot++)
            assert_int_not_equal(the_world.next->partitions[0].node[slot], 3);
        world_fini(&the_world);
    }
}

static void test_changed_nodes_are_published(void **state)
{
    const struct row row = {"", 4, 2, 6, 1, ""};
    struct sherd_membership_config config = {
        .vacate_after_ms = VACATE_MS, .republish = true, .cluster = CLUSTER};

    (void)state;
    world_init(&the_world, &row);
    sherd_membership_init(&the_world.m, &config, the_world.map, the_world.next);
    expect(&the_world, SHERD_MEMBERSHIP_PUBLISH, "republish");
    assert_int_equal(the_world.map->live, 2);
    assert_int_equal(the_world.map->partitions[0].epoch, 1);
    expect(&the_world, 0, "republish");
    world_fini(&the_world);
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows) + 5] = {
        cmocka_unit_test(test_first_map_is_balanced),
        cmocka_unit_test(test_reports_that_do_not_fit),
        cmocka_unit_test(test_no_first_map_until_all_are_heard),
        cmocka_unit_test(test_weight_0_holds_nothing),
        cmocka_unit_test(test_changed_nodes_are_published),
    };

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i + 5] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("membership", tests, NULL, NULL);
}
