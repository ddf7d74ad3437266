/* test_namespaces.c - namespaces come, change and go in the keeper's maps, and what keys make of
 * that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/membership/membership.h"
#include "coord/replica/partition.h"
#include "coord/wire/raft.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NODES = 6, PARTITIONS = 8, CLUSTER = 5, LIFE = 100, STEP_MS = 100 };

static struct world {
    struct sherd_membership m;
    struct sherd_map *map, *next;
    uint64_t now_ms;
    unsigned up;                  /* nodes 0 .. up - 1 answer */
    struct sherd_partitions node; /* what node 0 makes of the maps */
    struct sherd_partition_state states[SHERD_PARTITIONS];
    uint8_t dropped[SHERD_PARTITIONS / 8]; /* by its last seal */
} w;

static void beat(void)
{
    for (uint16_t i = 0; i < w.up; i++) {
        struct sherd_report r = {.node = i, .incarnation = LIFE + i, .map_version = w.map->version};
        r.cluster = w.map->version ? CLUSTER : 0;
        assert_true(sherd_membership_hear(&w.m, &r, w.now_ms));
    }
}

/* The next map, sealed by all and live. */
static void expect_map(void)
{
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_PUBLISH);
    w.next->predecessor = w.map->version; /* which serves as hash, too */
    sherd_membership_commit(&w.m);
    assert_int_equal(sherd_partitions_seal(&w.node, w.map, w.map->version, w.dropped), 0);
    beat();
    if (w.map->live < w.map->version)
        assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_LIVE);
    sherd_partitions_live(&w.node, w.map->live);
    w.now_ms += STEP_MS;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), 0);
}

static int setup(void **state)
{
    struct sherd_membership_config config = {
        .vacate_after_ms = 30000, .init = true, .cluster = CLUSTER};

    (void)state;
    memset(&w, 0, sizeof(w)); /* a literal would not fit on the stack */
    w.now_ms = 1000;
    w.up = NODES;
    w.map = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    w.next = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    assert_true(w.map && w.next);
    sherd_map_begin(w.map, 2, 1, PARTITIONS);
    w.map->node_count = NODES;
    for (uint16_t i = 0; i < NODES; i++)
        w.map->nodes[i] = (struct sherd_node){.id = i, .weight = 1};
    w.node =
        (struct sherd_partitions){.incarnation = LIFE, .count = PARTITIONS, .states = w.states};
    sherd_membership_init(&w.m, &config, w.map, w.next);
    expect_map();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    free(w.map);
    free(w.next);
    return 0;
}

static enum sherd_reason ask(uint8_t action, const char *name, uint8_t k, uint8_t m)
{
    struct sherd_namespace_change change = {
        .action = action, .ns = {.k = k, .m = m, .ttl_ms = 77},
             .rules = SHERD_RULE_TTL
    };

    snprintf(change.ns.name, sizeof(change.ns.name), "%s", name);
    return sherd_membership_change(&w.m, &change, w.now_ms);
}

static void create(const char *name, uint8_t k, uint8_t m)
{
    assert_int_equal(ask(SHERD_NAMESPACE_CREATE, name, k, m), SHERD_REASON_NONE);
    expect_map();
}

static const struct sherd_namespace *find(const char *name)
{
    char padded[SHERD_NAMESPACE_BYTES_MAX] = "";

    snprintf(padded, sizeof(padded), "%s", name);
    return sherd_namespaces_named(&w.map->namespaces, padded);
}

static bool was_dropped(uint16_t partition)
{
    return w.dropped[partition / 8] >> partition % 8 & 1;
}

/* The index of the partition of a key in a namespace, as the map says. */
static uint16_t partition_of(uint16_t id, const char *key)
{
    uint8_t name[SHERD_KEY_BYTES_MAX];
    struct sherd_bytes full = {name,
                               sherd_key_in(id, (struct sherd_bytes){key, strlen(key)}, name)};

    assert_int_equal(sherd_key_namespace(full), id);
    assert_int_equal(sherd_key_within(full).size, strlen(key));
    return sherd_map_partition_of(w.map, full, 12345);
}

static void one_is_made_beside_the_others(void **state)
{
    const struct sherd_namespace *ns;
    uint32_t epoch = w.map->partitions[0].epoch;

    (void)state;
    create("images", 4, 2);
    ns = find("images");
    assert_non_null(ns);
    assert_int_equal(ns->first, PARTITIONS);
    assert_int_equal(ns->partitions, SHERD_NAMESPACE_PARTITIONS);
    assert_int_equal(ns->ttl_ms, 77);
    for (uint16_t i = ns->first; i < w.map->partition_count; i++) {
        const struct sherd_partition *p = &w.map->partitions[i];
        assert_int_equal(p->voters, sherd_slots_below(6)); /* of six nodes each has one slot */
        assert_int_equal(p->epoch, w.map->version);
        assert_int_equal(
            sherd_partitions_check(&w.node, i, p->epoch, (uint8_t)sherd_partition_slot_of(p, 0)),
            SHERD_REASON_NONE);
    }
    assert_int_equal(w.map->partitions[0].epoch, epoch); /* what there was goes on as before */
    assert_int_equal(partition_of(0, "cat"), 12345 % PARTITIONS);
    assert_int_equal(partition_of(ns->id, "cat"), PARTITIONS + 12345 % SHERD_NAMESPACE_PARTITIONS);
}

static void one_that_is_dropped_leaves_nothing(void **state)
{
    uint16_t id, first;

    (void)state;
    create("old", 1, 2);
    id = find("old")->id;
    first = find("old")->first;
    assert_int_equal(ask(SHERD_NAMESPACE_DROP, "old", 0, 0), SHERD_REASON_NONE);
    expect_map();
    assert_null(find("old"));
    assert_int_equal(partition_of(id, "cat"), SHERD_NO_PARTITION);
    for (uint16_t i = first; i < w.map->partition_count; i++) {
        assert_int_equal(sherd_partition_holders(&w.map->partitions[i]), 0);
        assert_int_equal(w.states[i].incarnation, 0);
    }
    assert_true(sherd_map_find(w.map, (struct sherd_bytes){"\0\2\1\0cat", 7}, 1)->lost);

    create("new", 2,
           2); /* in its place; what is still on its way to the old one does not get there */
    assert_int_equal(find("new")->first, first);
    assert_int_not_equal(find("new")->id, id);
    assert_int_equal(partition_of(id, "cat"), SHERD_NO_PARTITION);
    for (uint16_t i = first; i < w.map->partition_count; i++)
        if (w.states[i].incarnation != 0) assert_true(was_dropped(i));
}

static void rules_change_and_the_code_stays(void **state)
{
    (void)state;
    create("images", 4, 2);
    w.map->namespaces.list[1].ttl_ms = 0;
    assert_int_equal(ask(SHERD_NAMESPACE_SET, "images", 1, 1), SHERD_REASON_NONE);
    expect_map();
    assert_int_equal(find("images")->ttl_ms, 77);
    assert_int_equal(find("images")->k, 4);
    assert_int_equal(w.map->partitions[PARTITIONS].m, 2);
}

/* Else of two changes at the same time the later one would undo the other. */
static void rules_that_are_not_named_stay(void **state)
{
    struct sherd_namespace_change change = {
        .action = SHERD_NAMESPACE_SET,
        .ns = {.name = "images", .compress = 1, .value_bytes_max = 5, .quota_bytes = 9},
        .rules = SHERD_RULES_ALL + 1
    };

    (void)state;
    create("images", 4, 2);
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_BAD);
    change.rules = SHERD_RULE_VALUE_MAX | SHERD_RULE_QUOTA;
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_NONE);
    expect_map();
    assert_int_equal(find("images")->value_bytes_max, 5);
    assert_int_equal(find("images")->quota_bytes, 9);
    assert_int_equal(find("images")->compress, 0);
    assert_int_equal(find("images")->ttl_ms, 77);
}

static void what_cannot_be_is_refused(void **state)
{
    static const struct {
        uint8_t action;
        const char *name;
        uint8_t k, m;
        enum sherd_reason reason;
    } rows[] = {
        {SHERD_NAMESPACE_CREATE, "default",                         2,  1, SHERD_REASON_EXISTS },
        {SHERD_NAMESPACE_CREATE, "big",                             5,  2, SHERD_REASON_NODES  },
        {SHERD_NAMESPACE_CREATE, "none",                            0,  3, SHERD_REASON_BAD    },
        {SHERD_NAMESPACE_CREATE, "huge",                            30, 3, SHERD_REASON_BAD    },
        {SHERD_NAMESPACE_CREATE, "",                                1,  1, SHERD_REASON_BAD    },
        {SHERD_NAMESPACE_CREATE, "Big",                             1,  1, SHERD_REASON_BAD    },
        {SHERD_NAMESPACE_CREATE, "-n",                              1,  1, SHERD_REASON_BAD    },
        {SHERD_NAMESPACE_CREATE, "a b",                             1,  1, SHERD_REASON_BAD    },
        {SHERD_NAMESPACE_SET,    "images",                          0,  0, SHERD_REASON_MISSING},
        {SHERD_NAMESPACE_DROP,   "images",                          0,  0, SHERD_REASON_MISSING},
        {SHERD_NAMESPACE_DROP,   "default",                         0,  0, SHERD_REASON_BAD    },
        {9,                      "default",                         0,  0, SHERD_REASON_BAD    },
        {SHERD_NAMESPACE_CREATE, "0123456789abcdefghijklmnopqrstu", 1,  1, SHERD_REASON_NONE   },
        {SHERD_NAMESPACE_CREATE, "after-that",                      1,  1, SHERD_REASON_SEALING},
    };

    (void)state;
    for (size_t i = 0; i < LEN(rows); i++)
        assert_int_equal(ask(rows[i].action, rows[i].name, rows[i].k, rows[i].m), rows[i].reason);
}

/* What kind a namespace is says the map, not who wants to change it. */
static void only_caches_shed_parity(void **state)
{
    struct sherd_namespace_change change = {
        .action = SHERD_NAMESPACE_SET,
        .ns = {.name = "default", .kind = SHERD_CACHE, .shed_parity = 1}
    };

    (void)state;
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_BAD);
    change.action = SHERD_NAMESPACE_CREATE;
    change.ns.k = 1;
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_EXISTS);
    strcpy(change.ns.name, "new");
    change.ns.kind = SHERD_STORE;
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_BAD);
    change.ns.kind = SHERD_CACHE;
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_NONE);
}

static void there_are_sixteen_at_most(void **state)
{
    char name[8];

    (void)state;
    for (unsigned i = 1; i < SHERD_NAMESPACES_MAX; i++) {
        snprintf(name, sizeof(name), "ns%u", i);
        create(name, 1, 1);
    }
    assert_int_equal(ask(SHERD_NAMESPACE_CREATE, "more", 1, 1), SHERD_REASON_FULL);
    assert_int_equal(ask(SHERD_NAMESPACE_DROP, "ns7", 0, 0), SHERD_REASON_NONE);
    expect_map();
    create("more", 1, 1);
}

/* Taken up, and then its nodes are gone: it is forgotten, and nothing else suffers. */
static void one_whose_nodes_are_gone_does_not_come(void **state)
{
    (void)state;
    assert_int_equal(ask(SHERD_NAMESPACE_CREATE, "images", 4, 2), SHERD_REASON_NONE);
    w.up = 5;
    w.now_ms += 5000;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), 0);
    assert_int_equal(ask(SHERD_NAMESPACE_CREATE, "images", 4, 2), SHERD_REASON_NODES);
    assert_null(find("images"));
}

/* Else a takeover that hears the others could miss it, and bring back what was dropped. */
static void few_nodes_cannot_make_or_drop_one(void **state)
{
    (void)state;
    create("images", 1, 1);
    w.up = 1; /* 2+1 reads with two, so two of three must seal */
    w.now_ms += 5000;
    beat();
    assert_int_equal(ask(SHERD_NAMESPACE_CREATE, "thumbs", 1, 0), SHERD_REASON_NODES);
    assert_int_equal(ask(SHERD_NAMESPACE_DROP, "images", 0, 0), SHERD_REASON_NODES);
    assert_int_equal(ask(SHERD_NAMESPACE_SET, "images", 0, 0), SHERD_REASON_NONE);

    sherd_membership_init(&w.m, &(struct sherd_membership_config){0}, w.map, w.next);
    beat(); /* a keeper that has just started does not know yet */
    assert_int_equal(ask(SHERD_NAMESPACE_DROP, "images", 0, 0), SHERD_REASON_SEALING);
    w.now_ms += 5000;
    assert_int_equal(ask(SHERD_NAMESPACE_DROP, "images", 0, 0), SHERD_REASON_NODES);
}

static void one_is_not_live_before_others_know_of_it(void **state)
{
    (void)state;
    for (uint16_t i = 1; i < NODES; i++)
        w.map->nodes[i].weight = 0; /* it is on node 0 alone */
    assert_int_equal(ask(SHERD_NAMESPACE_CREATE, "thumbs", 1, 0), SHERD_REASON_NONE);
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_PUBLISH);
    sherd_membership_commit(&w.m);
    w.up = 1;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), 0);
    w.up = NODES;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_LIVE);
}

static void expect_drop_to_wait(void)
{
    const struct sherd_bytes key = {"\0\2\1\0cat", 7};

    w.up = 1;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), 0);
    assert_false(sherd_map_is_dropped_for_good(w.map, w.map->live, key));
    w.up = NODES;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_LIVE);
    assert_true(sherd_map_is_dropped_for_good(w.map, w.map->live, key));
}

static void publish_drop(void)
{
    if (!find("old")) create("old", 1, 2);
    assert_int_equal(ask(SHERD_NAMESPACE_DROP, "old", 0, 0), SHERD_REASON_NONE);
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_PUBLISH);
    sherd_membership_commit(&w.m);
}

static void a_drop_is_not_live_before_others_know_of_it(void **state)
{
    (void)state;
    publish_drop();
    expect_drop_to_wait();
}

static void nor_with_the_map_after_it(void **state)
{
    (void)state;
    publish_drop();
    w.m.config.republish = true;
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_PUBLISH);
    sherd_membership_commit(&w.m);
    expect_drop_to_wait();
}

static void nor_for_a_keeper_that_was_started_anew(void **state)
{
    const struct sherd_membership_config config = w.m.config;

    (void)state;
    publish_drop();
    sherd_membership_init(&w.m, &config, w.map, w.next);
    expect_drop_to_wait();
}

static void no_partition_is_drawn_behind_such_a_drop(void **state)
{
    struct sherd_report r = {.node = 1, .incarnation = LIFE + 1, .cluster = CLUSTER};

    (void)state;
    create("old", 1, 2);
    for (uint16_t i = 2; i < NODES; i++)
        w.map->nodes[i].weight = 0; /* the next is on nodes 0 and 1 */
    create("pair", 1, 1);
    for (struct sherd_partition *p = w.map->partitions; p < w.map->partitions + PARTITIONS; p++)
        for (uint16_t slot = 0; slot < 3; slot++) /* and `default` on others */
            p->node[slot] = p->open[0].node[slot] = (uint16_t)(2 + slot);
    publish_drop();
    w.up = 2;
    w.now_ms += 5000;
    beat();
    r.map_version = w.map->version;
    r.forgotten[find("pair")->first / 8] = 1; /* its first partition */
    assert_true(sherd_membership_hear(&w.m, &r, w.now_ms));
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), 0);
}

/* While it waited, no other map would become live either. */
static void a_cache_begins_anew_whatever_default_does(void **state)
{
    const struct sherd_namespace_change cache = {
        .action = SHERD_NAMESPACE_CREATE, .ns = {.name = "c", .k = 1, .kind = SHERD_CACHE}
    };

    (void)state;
    for (uint16_t i = 1; i < NODES; i++)
        w.map->nodes[i].weight = 0; /* it is on node 0 alone */
    assert_int_equal(sherd_membership_change(&w.m, &cache, w.now_ms), SHERD_REASON_NONE);
    expect_map();
    w.up = 1;
    w.now_ms += 5000;
    w.map->partitions[PARTITIONS].lost = 1;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_PUBLISH);
    sherd_membership_commit(&w.m);
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_LIVE);
}

static void set_origin(const char *url, enum sherd_write_mode mode)
{
    struct sherd_namespace_change change = {
        .action = SHERD_NAMESPACE_SET,
        .ns = {.name = "c", .write_mode = (uint8_t)mode},
        .rules = SHERD_RULE_ORIGIN | SHERD_RULE_WRITE_MODE
    };

    snprintf(change.ns.origin, sizeof(change.ns.origin), "%s", url);
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_NONE);
    expect_map();
}

static void a_cache_is_guarded_while_it_may_have_a_journal(void **)
{
    static const struct {
        const char *url;
        enum sherd_write_mode mode;
        uint8_t min_shards;
    } steps[] = {
        {"http://a", SHERD_WRITE_THROUGH, 1},
        {"http://a", SHERD_WRITE_BEHIND,  2},
        {"http://a", SHERD_WRITE_THROUGH, 2},
        {"http://b", SHERD_WRITE_THROUGH, 1},
        {"http://b", SHERD_WRITE_BEHIND,  2},
    };
    const struct sherd_namespace_change cache = {
        .action = SHERD_NAMESPACE_CREATE, .ns = {.name = "c", .k = 1, .m = 2, .kind = SHERD_CACHE}
    };

    assert_int_equal(sherd_membership_change(&w.m, &cache, w.now_ms), SHERD_REASON_NONE);
    expect_map();
    for (size_t i = 0; i < LEN(steps); i++) {
        set_origin(steps[i].url, steps[i].mode);
        assert_int_equal(sherd_namespace_min_shards(find("c")), steps[i].min_shards);
    }

    /* A lost partition waits for the operator. */
    w.now_ms += 5000;
    w.map->partitions[PARTITIONS].lost = 1;
    beat();
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), 0);
    sherd_membership_accept_loss(&w.m);
    assert_int_equal(sherd_membership_step(&w.m, w.now_ms), SHERD_MEMBERSHIP_PUBLISH);
    assert_false(w.next->partitions[PARTITIONS].lost);
}

static void one_in_etcd_has_no_holders_and_few_rules(void **state)
{
    static const struct sherd_namespace unfit[] = {
        {.kind = SHERD_CACHE}, {.tier = SHERD_TIER_MEMORY},
        {.compress = 1},       {.min_shards = 1},
        {.quota_bytes = 1},    {.value_bytes_max = SHERD_RAFT_VALUE_BYTES_MAX + 1},
    };
    struct sherd_namespace_change change = {.action = SHERD_NAMESPACE_CREATE};

    (void)state;
    for (size_t i = 0; i < LEN(unfit); i++) {
        change.ns = unfit[i];
        change.ns.strategy = SHERD_STRATEGY_RAFT;
        strcpy(change.ns.name, "locks");
        assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_BAD);
    }
    /* Its code is ignored, so it needs no nodes for one. */
    change.ns = (struct sherd_namespace){.name = "locks", .k = 20, .strategy = SHERD_STRATEGY_RAFT};
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_NONE);
    expect_map();

    const struct sherd_namespace *ns = find("locks");
    assert_ptr_equal(sherd_namespaces_numbered(&w.map->namespaces, ns->id), ns);
    for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++)
        assert_int_equal(sherd_partition_holders(&w.map->partitions[i]), 0);

    change.action = SHERD_NAMESPACE_SET;
    change.rules = SHERD_RULE_QUOTA;
    change.ns.quota_bytes = 1;
    assert_int_equal(sherd_membership_change(&w.m, &change, w.now_ms), SHERD_REASON_BAD);
    assert_int_equal(ask(SHERD_NAMESPACE_SET, "locks", 0, 0), SHERD_REASON_NONE);
    expect_map();
    assert_int_equal(find("locks")->ttl_ms, 77);
    assert_int_equal(ask(SHERD_NAMESPACE_DROP, "locks", 0, 0), SHERD_REASON_NONE);
    expect_map();
    create("coded", 2, 1);
    assert_int_equal(find("coded")->strategy, SHERD_STRATEGY_ERASURE);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    static const struct CMUnitTest tests[] = {
        CASE(one_is_made_beside_the_others),
        CASE(one_that_is_dropped_leaves_nothing),
        CASE(rules_change_and_the_code_stays),
        CASE(rules_that_are_not_named_stay),
        CASE(what_cannot_be_is_refused),
        CASE(one_in_etcd_has_no_holders_and_few_rules),
        CASE(only_caches_shed_parity),
        CASE(there_are_sixteen_at_most),
        CASE(one_whose_nodes_are_gone_does_not_come),
        CASE(few_nodes_cannot_make_or_drop_one),
        CASE(one_is_not_live_before_others_know_of_it),
        CASE(a_drop_is_not_live_before_others_know_of_it),
        CASE(nor_with_the_map_after_it),
        CASE(nor_for_a_keeper_that_was_started_anew),
        CASE(no_partition_is_drawn_behind_such_a_drop),
        CASE(a_cache_begins_anew_whatever_default_does),
        CASE(a_cache_is_guarded_while_it_may_have_a_journal),
    };
#undef CASE

    return cmocka_run_group_tests_name("namespaces", tests, NULL, NULL);
}
