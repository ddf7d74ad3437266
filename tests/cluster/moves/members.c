#include "tests/cluster/moves/members.h"

#include <inttypes.h>
#include <stdio.h>

enum { MOVES_MS = 150000, EXIT_MS = 30000, ASK_EVERY_MS = 150 };

void members_run(const struct cluster *c, const char *const *words)
{
    struct process_result result;

    if (cluster_run(c, words, &result) != 0)
        test_fail("sherd %s %s: exit code %d: %s", words[0], words[1], result.code, result.err);
}

void members_run_for(const struct cluster *c, uint32_t set, const char *first, const char *second,
                     const char *option)
{
    for (unsigned node = 0; node < c->nodes; node++) {
        char id[16];

        snprintf(id, sizeof(id), "%u", node);
        if (set >> node & 1) MEMBERS_RUN(c, first, second, id, option);
    }
}

void members_add(struct cluster *c)
{
    const char *const argv[] = {SHERD_CLI, "cluster", "add", "--dir", c->dir, NULL};
    unsigned node = c->nodes++;

    cluster_start_wait(c, node, process_start("add", argv, NULL));
}

void members_remove(struct cluster *c, uint32_t set)
{
    members_run_for(c, set, "node", "remove", NULL);
    for (unsigned node = 0; node < c->nodes; node++) {
        if (!(set >> node & 1)) continue;
        TEST_CHECK(process_wait(c->pid[node], EXIT_MS) == 0);
        c->state[node] = CLUSTER_DEAD;
    }
}

struct shares {
    struct cluster *c;
    uint32_t set;
    char seen[CLUSTER_NODES_MAX * 48];
};

static bool has_shares(void *context)
{
    struct shares *s = context;
    uint64_t total = 0, least = UINT64_MAX, most = 0, version = 0;
    uint64_t count = (uint64_t)__builtin_popcount(s->set);
    bool is_settled = true;
    size_t size = 0;

    test_pause_ms(ASK_EVERY_MS); /* STATS are much work for a server */
    for (unsigned node = 0; node < s->c->nodes; node++) {
        struct cluster_node_stats stats;

        if (s->c->state[node] == CLUSTER_DEAD) continue;
        if (!cluster_node_stats(s->c, node, &stats)) return false;
        size += (size_t)snprintf(s->seen + size, sizeof(s->seen) - size, " %" PRIu64, stats.voting);
        if (version == 0) version = stats.map_version;
        if (stats.learning + stats.sealing + stats.unclean != 0 || stats.map_version != version)
            is_settled = false;
        if (!(s->set >> node & 1)) {
            if (stats.voting + stats.keys != 0) is_settled = false;
            continue;
        }
        total += stats.voting;
        if (stats.voting < least) least = stats.voting;
        if (stats.voting > most) most = stats.voting;
    }
    return is_settled && least * count * 10 >= total * 9 && most * count * 10 <= total * 11 &&
           members_sum(s->c, "recovery.moves") == 0;
}

void members_await_shares(struct cluster *c, uint32_t set)
{
    struct shares s = {.c = c, .set = set};
    uint64_t began_ms = test_now_ms();

    if (!test_wait(has_shares, &s, MOVES_MS)) test_fail("the moves do not end; slots:%s", s.seen);
    test_say("slots after %" PRIu64 " ms:%s", test_now_ms() - began_ms, s.seen);
}

uint64_t members_sum(struct cluster *c, const char *path)
{
    uint64_t sum = 0;

    for (unsigned node = 0; node < c->nodes; node++)
        if (c->state[node] == CLUSTER_RUNNING) sum += cluster_number(c, node, path);
    return sum;
}

struct sum {
    struct cluster *c;
    const char *path;
    uint64_t least;
};

static bool has_sum(void *context)
{
    struct sum *s = context;

    return members_sum(s->c, s->path) >= s->least;
}

void members_await_sum(struct cluster *c, const char *path, uint64_t least)
{
    if (!test_wait(has_sum, &(struct sum){c, path, least}, MOVES_MS))
        test_fail("%s never reaches %" PRIu64, path, least);
}
