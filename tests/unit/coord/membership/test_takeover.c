/* When a keeper that has lost its file goes on, and with what (takeover.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/membership/takeover.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NOW_MS = 1000, OLD = 1000, NEW = 2000, CLUSTER = 7, PARTITIONS = 4, GAP = SHERD_TERM_GAP };
enum end { WAITS, GOES_ON, GOES_ON_SEALING, LOST };

/* Map 1 is made of as many nodes as `lives` has letters. With `before` it becomes live, and these
 * lives lead to map 2. Then the file is lost, and the nodes report on the newest map:
 *   o  the life of map 1, which knows the newest to be live    u  ... which does not
 *   f  ... which has forgotten everything                      b  ... which has only map 1
 *   s  ... which is about to seal a later one                  r  ... whose disk is full
 *   n  a new life                                              -  nothing */
static struct row {
    const char *name, *before, *lives;
    uint8_t k;
    enum end end;
} rows[] = {
    {"all are there",                        NULL,     "oooooo", 4, GOES_ON        },
    {"a read quorum is",                     NULL,     "-oooo-", 4, GOES_ON        },
    {"one too few",                          NULL,     "-ooo--", 4, WAITS          },
    {"a new life is no witness",             NULL,     "nooo--", 4, WAITS          },
    {"nor is one that has forgotten",        NULL,     "fooo--", 4, WAITS          },
    {"nor one that is behind",               "nooooo", "-booo-", 4, WAITS          },
    {"another read quorum could miss these", NULL,     "ooo---", 2, WAITS          },
    {"... but not these",                    NULL,     "oooo--", 2, GOES_ON        },
    {"... and no other is left",             NULL,     "ooonnn", 2, GOES_ON        },
    {"too few have their state",             NULL,     "ooonnn", 4, LOST           },
    {"one knows that it is live",            "nooooo", "-uuuo-", 4, GOES_ON        },
    {"a silent one may know",                "nooooo", "nuuuu-", 4, WAITS          },
    {"none knows",                           "nooooo", "nuuuuu", 4, GOES_ON_SEALING},
    {"those may have known who are gone",    "nooooo", "nnnuuu", 4, LOST           },
    {"... and have left the epoch before",   "noo",    "nnu",    1, LOST           },
    {"no epoch is known to be live",         NULL,     "nuuuuu", 4, GOES_ON_SEALING},
    {"... and k may have gone on alone",     NULL,     "nuu",    1, LOST           },
    {"a loss may have been accepted",        "nnnooo", "nnnoo-", 4, WAITS          },
    {"... and has not",                      "nnnooo", "nnnooo", 4, LOST           },
};

static bool hear(struct sherd_membership *m, uint16_t node, char life)
{
    struct sherd_report r = {.node = node,
                             .incarnation = (life == 'n' ? NEW : OLD) + (uint64_t)node,
                             .cluster = m->map->cluster,
                             .map_version = m->map->version,
                             .term = m->map->term};

    if (life == 'o') r.live = r.map_version % GAP; /* under the fence: the map before it */
    if (life == 'b') r.map_version = r.term = 1;
    r.refuses = life == 'r';
    r.is_sealing = life == 's';
    r.forgotten[0] = life == 'f' ? UINT8_MAX : 0;
    return sherd_membership_hear(m, &r, NOW_MS);
}

static int step_after(struct sherd_membership *m, const char *lives)
{
    for (uint16_t i = 0; i < m->map->node_count; i++)
        if (lives[i] != '-') assert_true(hear(m, i, lives[i]));
    return sherd_membership_step(m, NOW_MS);
}

static void publish_after(struct sherd_membership *m, const char *lives)
{
    assert_int_equal(step_after(m, lives), SHERD_MEMBERSHIP_PUBLISH);
    sherd_membership_commit(m);
}

static void restart(struct sherd_membership *m, bool provisional)
{
    const struct sherd_membership_config config = {.vacate_after_ms = 30000,
                                                   .provisional = provisional};

    sherd_membership_init(m, &config, m->map, m->next);
}

/* With the provisional map. */
static struct sherd_membership *keeper_new(const struct row *row)
{
    const struct sherd_membership_config config = {
        .vacate_after_ms = 30000, .init = true, .cluster = CLUSTER};
    struct sherd_membership *m = malloc(sizeof(*m));
    struct sherd_map *map = calloc(1, sherd_map_size(PARTITIONS));
    uint8_t n = (uint8_t)strlen(row->lives);

    sherd_map_begin(map, row->k, n - row->k, PARTITIONS);
    map->node_count = n;
    for (uint16_t i = 0; i < n; i++)
        map->nodes[i] = (struct sherd_node){.id = i, .weight = 1};
    sherd_membership_init(m, &config, map, calloc(1, sherd_map_size(PARTITIONS)));
    publish_after(m, "uuuuuu");
    if (row->before) {
        map->live = 1;
        publish_after(m, row->before);
    }
    restart(m, true);
    return m;
}

static void keeper_free(struct sherd_membership *m)
{
    free(m->next);
    free(m->map);
    free(m);
}

static void fence(struct sherd_membership *m)
{
    sherd_takeover_fence(m->map, 1);
    restart(m, false);
}

/* The same nodes decide the same of the provisional map and of the fence. */
static void run_row(void **state)
{
    const struct row *row = *state;
    struct sherd_membership *m = keeper_new(row);
    uint64_t version = m->map->version;

    assert_int_equal(step_after(m, row->lives), row->end == WAITS ? 0 : SHERD_MEMBERSHIP_FENCE);
    fence(m);
    assert_int_equal(sherd_membership_step(m, NOW_MS), 0);
    if (row->end == WAITS) {
        assert_int_equal(step_after(m, row->lives), 0);
        assert_int_equal(sherd_takeover_awaited(m), PARTITIONS);
    } else {
        publish_after(m, row->lives);
        assert_false(sherd_takeover_is_under_way(m));
        assert_int_equal(m->map->version, version + GAP + 1);
        assert_int_equal(m->map->live, row->end == GOES_ON_SEALING ? version - 1 : m->map->version);
        for (uint16_t i = 0; i < PARTITIONS; i++)
            assert_int_equal(m->map->partitions[i].lost, row->end == LOST);
    }
    keeper_free(m);
}

/* It was lost for an older epoch: the voters of the last one are there. */
static void test_a_loss_needs_all_holders(void **state)
{
    struct sherd_membership *m = keeper_new(&rows[0]);

    (void)state;
    m->map->partitions[1].lost = 1;
    assert_int_equal(step_after(m, "ooooo-"), 0);
    assert_int_equal(sherd_takeover_awaited(m), 1);
    assert_int_equal(step_after(m, "-----n"), SHERD_MEMBERSHIP_FENCE);
    keeper_free(m);
}

static void test_a_report_is_no_promise(void **state)
{
    struct sherd_membership *m = keeper_new(&rows[0]);
    const uint64_t later_ms = NOW_MS + 2 * SHERD_ALIVE_MS;

    (void)state;
    assert_int_equal(step_after(m, "ooosss"), 0);
    assert_int_equal(step_after(m, "ooorrr"), 0);
    assert_int_equal(step_after(m, "oooooo"), SHERD_MEMBERSHIP_FENCE);
    assert_int_equal(sherd_membership_step(m, later_ms), 0);
    fence(m); /* to seal that is one */
    assert_int_equal(step_after(m, "oooooo"), SHERD_MEMBERSHIP_PUBLISH);
    assert_int_equal(sherd_membership_step(m, later_ms), SHERD_MEMBERSHIP_PUBLISH);
    keeper_free(m);
}

static void test_maps_that_no_keeper_made(void **state)
{
    struct sherd_membership *m = keeper_new(&rows[0]);

    (void)state;
    assert_true(sherd_takeover_is_sound(m->map));
    for (int flaw = 0; flaw < 6; flaw++) {
        struct sherd_map *map = m->next;

        sherd_map_copy(map, m->map);
        switch (flaw) {
        case 0: map->term = 0; break;
        case 1: map->term = 2; break;
        case 2: map->version = UINT32_MAX - GAP; break;
        case 3: map->next_incarnation = UINT32_MAX - GAP; break;
        case 4: map->next_incarnation = 0; break;
        default: map->nodes[5].since = UINT32_MAX; break; /* it would be gone in every map */
        }
        assert_false(sherd_takeover_is_sound(map));
    }
    keeper_free(m);
}

static void test_maps_that_were_missed(void **state)
{
    struct sherd_membership *m = keeper_new(&rows[0]);
    struct sherd_report r = {.incarnation = OLD, .cluster = CLUSTER, .map_version = 2, .term = 1};

    (void)state;
    fence(m);
    assert_false(sherd_membership_hear(m, &r, NOW_MS));
    r.map_version = 1;
    assert_true(sherd_membership_hear(m, &r, NOW_MS));

    publish_after(m, "oooooo");
    r.map_version = r.term = GAP + 2; /* another keeper's fence, under the number of this map */
    assert_false(sherd_membership_hear(m, &r, NOW_MS));
    keeper_free(m);
}

static void test_namespaces_wait(void **state)
{
    const struct sherd_namespace_change change = {.action = SHERD_NAMESPACE_SET,
                                                  .ns.name = "default"};
    struct sherd_membership *m = keeper_new(&rows[0]);

    (void)state;
    assert_int_equal(sherd_membership_change(m, &change, NOW_MS), SHERD_REASON_SEALING);
    fence(m);
    assert_int_equal(sherd_membership_change(m, &change, NOW_MS), SHERD_REASON_SEALING);
    publish_after(m, "oooooo");
    assert_int_equal(sherd_membership_change(m, &change, NOW_MS), SHERD_REASON_NONE);
    keeper_free(m);
}

/* A client may have learnt the number from a map that only the lost keeper's node had. */
static void test_numbers_of_missed_namespaces_are_not_given(void **state)
{
    struct sherd_membership *m = keeper_new(&rows[0]);
    uint16_t before = m->map->namespaces.next_id;

    (void)state;
    fence(m);
    assert_int_equal(m->map->namespaces.next_id, before + SHERD_NAMESPACE_GAP);
    m->map->namespaces.next_id = UINT16_MAX - 1;
    fence(m);
    assert_int_equal(m->map->namespaces.next_id, UINT16_MAX);
    keeper_free(m);
}

int main(void)
{
    struct CMUnitTest tests[6 + LEN(rows)] = {
        cmocka_unit_test(test_a_loss_needs_all_holders),
        cmocka_unit_test(test_a_report_is_no_promise),
        cmocka_unit_test(test_maps_that_no_keeper_made),
        cmocka_unit_test(test_maps_that_were_missed),
        cmocka_unit_test(test_namespaces_wait),
        cmocka_unit_test(test_numbers_of_missed_namespaces_are_not_given),
    };

    for (size_t i = 0; i < LEN(rows); i++)
        tests[6 + i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("takeover", tests, NULL, NULL);
}
