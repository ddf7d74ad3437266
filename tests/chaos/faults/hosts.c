#include "tests/chaos/faults/hosts.h"

#include <stdio.h>
#include <string.h>

#include "tests/chaos/dice.h"

static constexpr uint64_t GOES_ON_MS = 10000;
static constexpr uint64_t STEP_MS = 5000;
static constexpr uint64_t CLEAN_MS = 60000;
static constexpr unsigned NEW_KEYS = 32;
static constexpr unsigned KEYS_MAX = 4096;

struct probe {
    struct sherd_client *client;
    uint64_t until_ms;
    unsigned count;
    char keys[KEYS_MAX][32];
};

static bool note_key(void *context, struct sherd_bytes key, uint64_t)
{
    struct probe *p = context;

    (void)snprintf(p->keys[p->count++], sizeof(*p->keys), "%.*s", (int)key.size,
                   (const char *)key.data);
    return p->count < KEYS_MAX;
}

static bool must_repeat(const struct probe *p, enum sherd_outcome outcome, const char *what)
{
    if (outcome == SHERD_OK || outcome == SHERD_NOT_FOUND) return false;
    if (outcome == SHERD_LOST || test_now_ms() >= p->until_ms)
        test_fail("without a host: %s: %s", what, sherd_outcome_name(outcome));
    return true;
}

static void expect(const struct probe *p, enum sherd_op_kind kind, const char *key)
{
    struct sherd_op op;

    do {
        op = (struct sherd_op){
            .kind = kind, .key = {key, strlen(key)}
        };
        if (kind == SHERD_OP_SET) op.value = op.key;
        TEST_CHECK(sherd_run(p->client, &op) == 0);
        sherd_value_fini(&op.result);
    } while (must_repeat(p, op.outcome, key));
}

static void expect_service(struct chaos *c, uint64_t lost_ms)
{
    static struct probe p;
    struct cluster cluster = chaos_cluster(c);
    enum sherd_outcome outcome = SHERD_OK;
    char key[32];

    p.client = cluster.client;
    p.until_ms = lost_ms + GOES_ON_MS * test_patience();
    for (unsigned i = 0; i < NEW_KEYS; i++) {
        (void)snprintf(key, sizeof(key), "probe-%u", i);
        expect(&p, SHERD_OP_SET, key);
    }
    chaos_say(c, "writes go on after %llu ms", (unsigned long long)(test_now_ms() - lost_ms));
    do {
        p.count = 0;
        TEST_CHECK(sherd_scan(p.client, (struct sherd_bytes){}, (struct sherd_bytes){}, note_key,
                              &p, &outcome) == 0);
    } while (must_repeat(&p, outcome, "the listing"));
    TEST_CHECK(p.count > NEW_KEYS);
    for (unsigned i = 0; i < p.count; i++)
        expect(&p, SHERD_OP_GET, p.keys[i]);
    sherd_close(p.client);
}

/* Returns the client's host, once it has died. */
static unsigned kill_at_step(struct chaos *c, struct dice *d)
{
    static const char *const steps[] = {"prepare_sent", "first_ack", "quorum", "before_commit",
                                        "commit_half"};
    unsigned worker = roll(d, CHAOS_WORKERS), host = c->nodes + worker;
    uint64_t until_ms = test_now_ms() + STEP_MS;
    char die_at[40];

    (void)snprintf(die_at, sizeof(die_at), "%s:%u", steps[roll(d, LEN(steps))], between(d, 5, 40));
    chaos_kill(c, host);
    chaos_start_worker(c, worker, die_at);
    while (c->processes[host].pid != 0 && test_now_ms() < until_ms) {
        test_pause_ms(1);
        chaos_check(c);
    }
    chaos_say(c, "client %u dies at %s", host, c->processes[host].pid == 0 ? die_at : "some step");
    if (c->processes[host].pid != 0) chaos_kill(c, host);
    return host;
}

static uint64_t returned_us;

static bool is_clean(void *context)
{
    struct chaos *c = context;

    chaos_check(c);
    return c->clean_us > returned_us;
}

static void lose_host(struct chaos *c, struct dice *d, bool loses_disks)
{
    uint32_t nodes = pick_hosts(d, all_nodes(c), c->m);
    uint32_t others = all_hosts(c) & ~all_nodes(c) & ~bit(kill_at_step(c, d));
    uint64_t lost_ms = test_now_ms();

    chaos_kill_set(c, nodes | pick_hosts(d, others, roll(d, 2)));
    chaos_say(c, "nodes %s die, %s their disks", show_hosts(nodes),
              loses_disks ? "and lose" : "but keep");
    for (unsigned i = 0; i < c->nodes; i++)
        if (c->durable && loses_disks && (nodes & bit(i))) chaos_wipe(c, i);
    if (2 * c->m < c->nodes) expect_service(c, lost_ms);
    test_pause_ms(roll(d, 1000));
    for (unsigned i = 0; i < c->hosts; i++) {
        if (c->processes[i].pid != 0) continue;
        if (i < c->nodes)
            chaos_start_node(c, i);
        else
            chaos_start_worker(c, i - c->nodes, nullptr);
    }
    returned_us = test_now_us();
    if (!test_wait(is_clean, c, CLEAN_MS * test_patience()))
        test_fail("the host's nodes are not taken back");
    chaos_say(c, "all is rebuilt");
}

void hosts_lose_until(struct chaos *c, uint64_t until_us)
{
    struct dice d = {c->seed * 0x9e3779b97f4a7c15};

    for (unsigned lost = 0; lost < 2 || test_now_us() < until_us; lost++)
        lose_host(c, &d, lost % 2 == 0);
}
