/* Which new lives the keeper listens to (newcomer.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/map/retained.h"
#include "coord/membership/newcomer.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { BOOT_MS = 1000, NOW_MS = 5000, OLD = 1000, NEW = 2000, CLUSTER = 7 };
enum {
    IN_MEMORY = 1,   /* the old lives were */
    STORE_LOST = 2,  /* says the report */
    ELSEWHERE = 4,   /* is where it comes from */
    RETURNS = 8,     /* it is of the old life */
    PUBLISHED = 16,  /* a map has followed `lives` */
    WEAK_STORE = 32, /* a second namespace has no parity */
    WEAK_CACHE = 64,
    VACATED = 128,  /* node 0, in a map that is live ... */
    SEALING = 256,  /* ... or not yet */
    TAKEOVER = 512, /* the keeper has the map from a node: it does not say that it is live */
    UNSEEN = 1024,  /* the life that reports has not answered at the endpoint */
    HAS_MAP = 2048, /* it holds the keeper's ... */
    NEWER = 4096,   /* ... or a later one */
    MOVED = 8192,   /* the old life reports another endpoint */
};

/* `lives`: what each node has reported lately: o its old life, f that it has forgotten a partition,
 * b its old life, but before the new one was seen, n a new life, r that it retains shards after it
 * was marked out, - nothing. Then node 0 reports a new life. */
static struct row {
    const char *name, *lives;
    uint8_t k;
    unsigned flags;
    enum sherd_newcomer verdict;
} rows[] = {
    {"one that can be rebuilt",                   "-ooooo", 4, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"... from just k others",                    "-oooo-", 4, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"one too few are here",                      "-ooo--", 4, 0,                            SHERD_NEWCOMER_WAITS     },
    {"... unless one is back with its shards",    "-ooor-", 4, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"one may have ended with it",                "-ooob-", 4, 0,                            SHERD_NEWCOMER_EARLY     },
    {"... but is not needed",                     "-oooob", 4, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"its own old life is none of them",          "oooo--", 4, 0,                            SHERD_NEWCOMER_WAITS     },
    {"nor is one that has forgotten",             "-ooof-", 4, 0,                            SHERD_NEWCOMER_WAITS     },
    {"nor are other new lives",                   "-ooonn", 4, 0,                            SHERD_NEWCOMER_WAITS     },
    {"... when they are learners",                "-ooonn", 4, PUBLISHED,                    SHERD_NEWCOMER_WAITS     },
    {"one copy of 1+2 tells what was written",    "-o-",    1, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"... but none does not",                     "---",    1, 0,                            SHERD_NEWCOMER_WAITS     },
    {"the old store alone could be read",         "-o",     1, 0,                            SHERD_NEWCOMER_MAY_RETURN},
    {"... with one that misses the next epoch",   "-ooo",   2, 0,                            SHERD_NEWCOMER_MAY_RETURN},
    {"... not where a write needs all",           "-oooo",  1, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"... not where k is more than m",            "-oooo",  3, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"... nor if it is gone for good",            "-o",     1, STORE_LOST,                   SHERD_NEWCOMER_WELCOME   },
    {"... nor once its slot is vacant",           "-ooo",   2, VACATED,                      SHERD_NEWCOMER_WELCOME   },
    {"... in a map that is live",                 "-ooo",   2, VACATED | SEALING,            SHERD_NEWCOMER_MAY_RETURN},
    {"a takeover needs it to trust the map",      "--o",    1, TAKEOVER,                     SHERD_NEWCOMER_WAITS     },
    {"... not where enough others are heard",     "-oo",    1, TAKEOVER,                     SHERD_NEWCOMER_WELCOME   },
    {"another namespace needs it",                "-ooooo", 4, WEAK_STORE,                   SHERD_NEWCOMER_WAITS     },
    {"... but is a cache",                        "-ooooo", 4, WEAK_CACHE,                   SHERD_NEWCOMER_WELCOME   },
    {"the operator gives its store up",           "------", 4, STORE_LOST,                   SHERD_NEWCOMER_WELCOME   },
    {"it had none",                               "------", 4, IN_MEMORY,                    SHERD_NEWCOMER_WELCOME   },
    {"all is lost already",                       "-oonnn", 4, PUBLISHED,                    SHERD_NEWCOMER_WELCOME   },
    {"the life that the map names",               "------", 4, RETURNS,                      SHERD_NEWCOMER_WELCOME   },
    {"one that was taken up",                     "n-----", 4, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"a new life at another address",             "oooooo", 4, ELSEWHERE | STORE_LOST,
     SHERD_NEWCOMER_ELSEWHERE                                                                                         },
    {"one that only says where it is",            "oooooo", 4, UNSEEN | IN_MEMORY,           SHERD_NEWCOMER_UNSEEN    },
    {"... whatever its operator says",            "-ooooo", 4, UNSEEN | STORE_LOST,          SHERD_NEWCOMER_UNSEEN    },
    {"... though it has the map",                 "-ooooo", 4, UNSEEN | HAS_MAP,             SHERD_NEWCOMER_UNSEEN    },
    {"... not with one that is yet to be judged", "-ooooo", 4, UNSEEN | HAS_MAP | NEWER,
     SHERD_NEWCOMER_WELCOME                                                                                           },
    {"... nor the life that the map names",       "------", 4, UNSEEN | RETURNS,             SHERD_NEWCOMER_WELCOME   },
    {"... nor one that was replaced",             "nooooo", 4, UNSEEN | RETURNS | PUBLISHED,
     SHERD_NEWCOMER_WELCOME                                                                                           },
    {"the old life runs on elsewhere",            "oooooo", 4, MOVED | STORE_LOST,           SHERD_NEWCOMER_OCCUPIED  },
    {"... or did a moment ago",                   "booooo", 4, MOVED | IN_MEMORY,            SHERD_NEWCOMER_EARLY     },
    {"... not for one with a newer map",          "oooooo", 4, MOVED | HAS_MAP | NEWER,
     SHERD_NEWCOMER_WELCOME                                                                                           },
    {"... but has ended",                         "-ooooo", 4, MOVED,                        SHERD_NEWCOMER_WELCOME   },
    {"a quick restart in the same place",         "booooo", 4, 0,                            SHERD_NEWCOMER_WELCOME   },
    {"the old life has moved",                    "-ooooo", 4, ELSEWHERE | RETURNS,          SHERD_NEWCOMER_WELCOME   },
};

static uint64_t life_of(const struct row *row, uint16_t node, bool is_new)
{
    return sherd_newcomer_incarnation((is_new ? NEW : OLD) + 2u * node, !(row->flags & IN_MEMORY));
}

static void mark_out(struct sherd_map *map, struct sherd_report *r)
{
    for (uint16_t i = 0; i < map->partition_count; i++) {
        struct sherd_partition *p = &map->partitions[i];
        uint8_t slot = (uint8_t)sherd_partition_slot_of(p, r->node);

        p->open[0].voters = p->voters &= ~sherd_slot(slot);
        r->retained[i] = sherd_retained_of(slot, true);
    }
}

static void hear_all(struct sherd_membership *m, const struct row *row, const char *lives,
                     uint64_t now_ms)
{
    for (uint16_t i = 0; i < m->map->node_count; i++) {
        struct sherd_report r = {.node = i, .incarnation = life_of(row, i, lives[i] == 'n')};

        r.cluster = m->map->cluster;
        r.map_version = m->map->version;
        r.endpoint = row->flags & MOVED ? 1 : sherd_newcomer_hash(m->map->nodes[i].endpoint);
        r.forgotten[0] = lives[i] == 'f';
        if (lives[i] == 'r') mark_out(m->map, &r);
        if (lives[i] != '-')
            assert_true(sherd_membership_hear(m, &r, lives[i] == 'b' ? now_ms - 2 : now_ms));
    }
}

static void publish(struct sherd_membership *m, uint64_t now_ms)
{
    assert_int_equal(sherd_membership_step(m, now_ms), SHERD_MEMBERSHIP_PUBLISH);
    sherd_membership_commit(m);
    m->map->live = m->map->version;
}

static void boot(struct sherd_membership *m, const struct row *row)
{
    const struct sherd_membership_config config = {
        .vacate_after_ms = 30000, .init = true, .cluster = CLUSTER};
    struct sherd_map *map = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    uint8_t n = (uint8_t)strlen(row->lives);
    struct sherd_namespace_change weak = {
        .action = SHERD_NAMESPACE_CREATE, .ns = {.name = "weak", .k = n}
    };

    sherd_map_begin(map, row->k, n - row->k, 4);
    map->node_count = n;
    for (uint16_t i = 0; i < n; i++) {
        map->nodes[i] = (struct sherd_node){.id = i, .weight = 1};
        snprintf(map->nodes[i].endpoint, SHERD_ENDPOINT_BYTES_MAX, "tcp://node%u:1", i);
    }
    sherd_membership_init(m, &config, map, calloc(1, sherd_map_size(SHERD_PARTITIONS)));
    hear_all(m, row, "oooooo", BOOT_MS);
    publish(m, BOOT_MS);
    if (!(row->flags & (WEAK_STORE | WEAK_CACHE))) return;
    weak.ns.kind = row->flags & WEAK_CACHE ? SHERD_CACHE : SHERD_STORE;
    assert_int_equal(sherd_membership_change(m, &weak, BOOT_MS), SHERD_REASON_NONE);
    publish(m, BOOT_MS);
}

static void free_keeper(struct sherd_membership *m)
{
    free(m->next);
    free(m->map);
    free(m);
}

static void run_row(void **state)
{
    const struct row *row = *state;
    struct sherd_membership *m = malloc(sizeof(*m));
    const struct sherd_report r = {
        .incarnation = life_of(row, 0, !(row->flags & RETURNS)),
        .endpoint = sherd_newcomer_hash(row->flags & ELSEWHERE ? "tcp://other:1" : "tcp://node0:1"),
        .cluster = row->flags & HAS_MAP ? CLUSTER : 0,
        .map_version = row->flags & NEWER ? 9 : (row->flags & HAS_MAP) != 0,
        .term = 1,
        .is_store_lost = row->flags & STORE_LOST,
    };
    const struct sherd_sighting seen = {row->flags & UNSEEN ? 0 : r.incarnation, NOW_MS - 1};

    boot(m, row);
    hear_all(m, row, row->lives, NOW_MS);
    if (row->flags & VACATED) m->members[0].silent_ms = m->config.vacate_after_ms;
    if (row->flags & (PUBLISHED | VACATED)) publish(m, NOW_MS);
    if (row->flags & SEALING) m->map->live--;
    if (row->flags & TAKEOVER) {
        m->config.provisional = true;
        m->live_heard = m->map->live;
        m->map->live = 0;
    }
    assert_int_equal(sherd_newcomer_judge(m, &r, seen, NOW_MS), row->verdict);
    free_keeper(m);
}

static void only_its_own_keeper_tells_a_life_that_it_was_replaced(void **state)
{
    const struct row row = {.lives = "nooooo", .k = 4};
    struct sherd_membership *m = malloc(sizeof(*m));
    struct sherd_report r = {
        .incarnation = life_of(&row, 0, false), .cluster = CLUSTER, .map_version = 1, .term = 1};

    (void)state;
    boot(m, &row);
    hear_all(m, &row, row.lives, NOW_MS);
    assert_int_equal(sherd_newcomer_replaced_in(m, &r), 0); /* no map says so yet */
    publish(m, NOW_MS);
    assert_int_equal(sherd_newcomer_replaced_in(m, &r), 2);
    r.cluster++;
    assert_int_equal(sherd_newcomer_replaced_in(m, &r), 0);
    free_keeper(m);
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows) + 1] = {
        [LEN(rows)] = cmocka_unit_test(only_its_own_keeper_tells_a_life_that_it_was_replaced)};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("newcomer", tests, NULL, NULL);
}
