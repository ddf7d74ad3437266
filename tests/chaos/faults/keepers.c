#include "tests/chaos/faults/keepers.h"

#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/faults/links.h"

enum { SUCCESSOR_MS = 60000, MAPS_MAX = 1 << 16 }; /* other faults may hold a takeover up */

bool keepers_aim(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms)
{
    const struct chaos *c = allowance->chaos;
    unsigned keeper = c->keeper;

    if (c->keeper_us + ALLOWANCE_FRESH_US < test_now_us() || !chaos_is_up(c, keeper) ||
        !allowance_hide_one(allowance, x))
        return false;
    *ms = between(d, 1, 2000);
    x->a = bit(keeper);
    x->deposed_us = test_now_us();
    return true;
}

static bool begin_pause(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms)
{
    if (!keepers_aim(allowance, x, d, ms)) return false;
    chaos_say(allowance->chaos, "stop the keeper, node %s, until it is replaced", show_hosts(x->a));
    chaos_signal(allowance->chaos, (unsigned)__builtin_ctz(x->a), SIGSTOP);
    return true;
}

/* It can still renew its lease, unless it is also cut off from etcd. */
static bool begin_isolate(struct allowance *allowance, struct fault *x, struct dice *d,
                          uint32_t *ms)
{
    struct chaos *c = allowance->chaos;

    if (!keepers_aim(allowance, x, d, ms)) return false;

    uint32_t others = all_hosts(c) & ~x->a;

    if (x->kind == FAULT_KEEPER_NO_ETCD)
        others = all_members(c);
    else if (roll(d, 3) == 0)
        others |= all_members(c);
    chaos_say(c, "cut the keeper, node %s, from hosts %s until it is replaced", show_hosts(x->a),
              show_hosts(others));
    x->both_ways = true;
    links_cut(c, x, x->a, others);
    return true;
}

/* One time in three it takes etcd's quorum. That loses nothing, however long it lasts. */
static bool begin_members(struct chaos *c, struct fault *x, struct dice *d, uint32_t *ms)
{
    uint32_t set = pick_hosts(d, all_members(c), roll(d, 3) == 0 ? between(d, 2, 3) : 1);
    const char *verb = x->kind == FAULT_MEMBER_KILL ? "kill" : "stop";

    *ms = between(d, 500, 6000);
    if (x->kind == FAULT_MEMBER_CUT) {
        uint32_t from = (all_members(c) & ~set) | (roll(d, 2) == 0 ? all_nodes(c) : 0);

        if (from == 0) from = all_nodes(c);
        chaos_say(c, "cut etcd's members %s from hosts %s for %u ms", show_hosts(set),
                  show_hosts(from), *ms);
        x->both_ways = true;
        links_cut(c, x, set, from);
        return true;
    }
    if (!chaos_are_up(c, set)) return false;
    x->a = set;
    chaos_say(c, "%s etcd's members %s for %u ms", verb, show_hosts(set), *ms);
    if (x->kind == FAULT_MEMBER_KILL)
        chaos_kill_set(c, set);
    else
        chaos_signal_set(c, set, SIGSTOP);
    return true;
}

bool keepers_begin(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms)
{
    switch (x->kind) {
    case FAULT_STOP_KEEPER: return begin_pause(allowance, x, d, ms);
    case FAULT_ISOLATE_KEEPER:
    case FAULT_KEEPER_NO_ETCD: return begin_isolate(allowance, x, d, ms);
    default: return begin_members(allowance->chaos, x, d, ms);
    }
}

void keepers_await_successor(const struct chaos *c, struct fault *x)
{
    uint64_t waited_us = test_now_us() - x->deposed_us;

    if (c->keeper_us > x->deposed_us && bit(c->keeper) != x->a) {
        chaos_say(c, "node %u is seen to be the keeper, %.1f s later", c->keeper,
                  (double)waited_us / 1e6);
        x->end_us += waited_us;
        x->deposed_us = 0;
    } else if (waited_us > SUCCESSOR_MS * 1000ULL) {
        test_fail("nobody has replaced the keeper on node %s", show_hosts(x->a));
    }
}

struct published {
    uint64_t versions[MAPS_MAX];
    size_t count;
};

/* A keeper logs "keeper: map VERSION: of ..." once it has stored a map, and before it sends it. */
static void read_log(const char *path, struct published *maps)
{
    static const char mark[] = "keeper: map ";
    FILE *file = fopen(path, "re");
    char line[1024];

    TEST_CHECK(file != NULL);
    while (fgets(line, sizeof(line), file)) {
        char *at = strstr(line, mark);
        uint64_t version = at ? strtoull(at + strlen(mark), &at, 10) : 0;

        if (version == 0 || strncmp(at, ": of ", strlen(": of ")) != 0) continue;
        for (size_t i = 0; i < maps->count; i++)
            if (maps->versions[i] == version)
                test_fail("%s: a second map has the version %llu", path,
                          (unsigned long long)version);
        TEST_CHECK(maps->count < MAPS_MAX);
        maps->versions[maps->count++] = version;
    }
    (void)fclose(file);
}

void keepers_expect_unique_maps(const struct chaos *c)
{
    static struct published maps;
    char pattern[PROCESS_ROOT_SIZE + 32];
    glob_t logs;

    (void)snprintf(pattern, sizeof(pattern), "%s/node-*.err", process_root());
    TEST_CHECK(glob(pattern, 0, NULL, &logs) == 0);
    for (size_t i = 0; i < logs.gl_pathc; i++)
        read_log(logs.gl_pathv[i], &maps);
    globfree(&logs);
    TEST_CHECK(maps.count > 0);
    test_say("%zu maps were published in %u terms of the lease, each with a version of its own",
             maps.count, c->terms);
}
