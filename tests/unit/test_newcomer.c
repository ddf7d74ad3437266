/* Which new lives the keeper listens to (newcomer.h), in a cluster of six at 4+2. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "coord/newcomer.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NODES = 6, BOOT_MS = 1000, NOW_MS = 5000, OLD = 100, NEW = 200 };
enum { MAY_HAVE_STORE = 1, ELSEWHERE = 2, PUBLISHED = 4 };

/* `lives`: what each node has reported lately: o its old life, n a new one, - nothing. PUBLISHED: a
 * map has followed. Then node 0 reports the life `life`. */
static struct row {
    const char *name, *lives;
    uint64_t life;
    unsigned flags;
    enum sherd_newcomer verdict;
} rows[] = {
    {"one that can be rebuilt",          "-ooooo", NEW, MAY_HAVE_STORE,             SHERD_NEWCOMER_WELCOME  },
    {"... from just k others",           "-oooo-", NEW, MAY_HAVE_STORE,             SHERD_NEWCOMER_WELCOME  },
    {"one too few are here",             "-ooo--", NEW, MAY_HAVE_STORE,             SHERD_NEWCOMER_WAITS    },
    {"its own old life is none of them", "oooo--", NEW, MAY_HAVE_STORE,             SHERD_NEWCOMER_WAITS    },
    {"nor are other new lives",          "-ooonn", NEW, MAY_HAVE_STORE,             SHERD_NEWCOMER_WAITS    },
    {"... when they are learners",       "-ooonn", NEW, MAY_HAVE_STORE | PUBLISHED, SHERD_NEWCOMER_WAITS    },
    {"its store is gone for sure",       "------", NEW, 0,                          SHERD_NEWCOMER_WELCOME  },
    {"all is lost already",              "-oonnn", NEW, MAY_HAVE_STORE | PUBLISHED, SHERD_NEWCOMER_WELCOME  },
    {"the life that the map names",      "------", OLD, MAY_HAVE_STORE,             SHERD_NEWCOMER_WELCOME  },
    {"one that was taken up",            "n-----", NEW, MAY_HAVE_STORE,             SHERD_NEWCOMER_WELCOME  },
    {"a new life at another address",    "oooooo", NEW, ELSEWHERE,                  SHERD_NEWCOMER_ELSEWHERE},
    {"the old life has moved",           "-ooooo", OLD, ELSEWHERE,                  SHERD_NEWCOMER_WELCOME  },
};

static void hear_all(struct sherd_membership *m, const char *lives, uint64_t now_ms)
{
    for (uint16_t i = 0; i < NODES; i++) {
        struct sherd_report r = {.node = i, .incarnation = (lives[i] == 'o' ? OLD : NEW) + 0u + i};

        if (lives[i] != '-') assert_true(sherd_membership_hear(m, &r, now_ms));
    }
}

static void publish(struct sherd_membership *m, uint64_t now_ms)
{
    assert_int_equal(sherd_membership_step(m, now_ms), SHERD_MEMBERSHIP_PUBLISH);
    sherd_membership_commit(m);
    m->map->live = m->map->version;
}

static void run_row(void **state)
{
    const struct row *row = *state;
    const struct sherd_membership_config config = {
        .vacate_after_ms = 30000, .init = true, .cluster = 7};
    struct sherd_map *map = calloc(1, sherd_map_size(4)), *next = calloc(1, sherd_map_size(4));
    struct sherd_membership *m = malloc(sizeof(*m));
    struct sherd_report r = {.incarnation = row->life,
                             .may_have_store = row->flags & MAY_HAVE_STORE};

    sherd_map_begin(map, 4, 2, 4);
    map->node_count = NODES;
    for (uint16_t i = 0; i < NODES; i++) {
        map->nodes[i] = (struct sherd_node){.id = i, .weight = 1};
        snprintf(map->nodes[i].endpoint, SHERD_ENDPOINT_BYTES_MAX, "tcp://node%u:1", i);
    }
    sherd_membership_init(m, &config, map, next);
    hear_all(m, "oooooo", BOOT_MS);
    publish(m, BOOT_MS);
    hear_all(m, row->lives, NOW_MS);
    if (row->flags & PUBLISHED) publish(m, NOW_MS);

    r.endpoint = sherd_newcomer_hash(row->flags & ELSEWHERE ? "tcp://other:1" : "tcp://node0:1");
    assert_int_equal(sherd_newcomer_judge(m, &r, NOW_MS), row->verdict);
    free(m);
    free(next);
    free(map);
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows)];

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("newcomer", tests, NULL, NULL);
}
