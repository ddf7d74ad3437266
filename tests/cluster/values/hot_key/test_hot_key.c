/* test_hot_key.c - separate clients compete for one key, and no call fails or ends as UNCERTAIN.
 *
 * Each load prints its rate. With --full the loads are larger and longer, and run on disk too. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/cluster.h"

enum { CLIENTS_MAX = 64, CLIENT_MS = 20000, TEXT_SIZE = 32 };

/* Client i does what letter i of `roles` says, going round: increment, set, get, or a
 * compare-and-set that adds one. The last kind never waits for its turn before its first attempt,
 * so it keeps overtaking the others. */
static const struct load {
    const char *name, *roles;
    bool counts; /* the key must end as the number of successful writes */
} loads[] = {
    {"increments",                "i",    true },
    {"increments-swaps-and-gets", "iicg", true },
    {"sets",                      "s",    false},
    {"sets-and-gets",             "sg",   false},
    {"sets-and-increments",       "si",   false},
};

struct worker {
    pthread_t thread;
    struct sherd_client *client;
    struct sherd_bytes key;
    uint64_t end_us, slowest_us, calls, writes;
    enum sherd_outcome failure;
    char role;
};

static int64_t number_of(const struct sherd_value *value)
{
    char text[TEXT_SIZE];

    snprintf(text, sizeof(text), "%.*s", (int)value->size, (const char *)value->data);
    return strtoll(text, NULL, 10);
}

static enum sherd_outcome run(struct worker *w, struct sherd_op *op)
{
    op->key = w->key;
    return sherd_run(w->client, op) == 0 ? op->outcome : SHERD_BAD_ARGUMENT;
}

static enum sherd_outcome swap(struct worker *w)
{
    struct sherd_op get = {.kind = SHERD_OP_GET};
    struct sherd_op set = {.kind = SHERD_OP_CAS, .use_expect = true};
    enum sherd_outcome outcome = run(w, &get);
    char text[TEXT_SIZE];

    if (outcome != SHERD_OK) return outcome;
    snprintf(text, sizeof(text), "%lld", (long long)number_of(&get.result) + 1);
    set.value = (struct sherd_bytes){text, strlen(text)};
    set.expect = get.result.version;
    sherd_value_fini(&get.result);
    return run(w, &set);
}

static enum sherd_outcome call(struct worker *w)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};
    enum sherd_outcome outcome;

    if (w->role == 'c') return swap(w);
    if (w->role == 'i') op = (struct sherd_op){.kind = SHERD_OP_INCREMENT, .delta = 1};
    if (w->role == 's')
        op = (struct sherd_op){
            .kind = SHERD_OP_SET, .value = {"0", 1}
        };
    outcome = run(w, &op);
    sherd_value_fini(&op.result);
    return outcome;
}

static void *work(void *argument)
{
    struct worker *w = argument;

    for (uint64_t now_us = test_now_us(); now_us < w->end_us && w->failure == SHERD_OK;) {
        uint64_t began_us = now_us;
        enum sherd_outcome outcome = call(w);

        now_us = test_now_us();
        if (now_us - began_us > w->slowest_us) w->slowest_us = now_us - began_us;
        w->calls++;
        w->writes += outcome == SHERD_OK && w->role != 'g';
        if (outcome != SHERD_CONFLICT || w->role != 'c') w->failure = outcome;
    }
    return NULL;
}

static void check_count(struct worker *w, uint64_t writes)
{
    struct sherd_op get = {.kind = SHERD_OP_GET};

    TEST_CHECK(run(w, &get) == SHERD_OK);
    if (number_of(&get.result) != (int64_t)writes)
        test_fail("the counter is %lld after %llu writes", (long long)number_of(&get.result),
                  (unsigned long long)writes);
    sherd_value_fini(&get.result);
}

static void compete(const struct load *load, struct sherd_client **clients, unsigned count,
                    uint64_t time_ms)
{
    struct worker workers[CLIENTS_MAX];
    struct worker first = {
        .client = clients[0], .key = {load->name, strlen(load->name)},
             .role = 's'
    };
    uint64_t calls = 0, writes = 0, slowest_us = 0;

    TEST_CHECK(call(&first) == SHERD_OK);
    first.end_us = test_now_us() + time_ms * 1000;
    for (unsigned i = 0; i < count; i++) {
        workers[i] = first;
        workers[i].client = clients[i];
        workers[i].role = load->roles[i % strlen(load->roles)];
        TEST_CHECK(pthread_create(&workers[i].thread, NULL, work, &workers[i]) == 0);
    }
    for (unsigned i = 0; i < count; i++)
        pthread_join(workers[i].thread, NULL);
    for (const struct worker *w = workers; w < workers + count; w++) {
        if (w->failure != SHERD_OK)
            test_fail("%s: a call of kind '%c' ends as %s", load->name, w->role,
                      sherd_outcome_name(w->failure));
        calls += w->calls;
        writes += w->writes;
        if (w->slowest_us > slowest_us) slowest_us = w->slowest_us;
    }
    test_say("%s, %u clients: %llu calls and %llu writes a second, the slowest took %llu ms",
             load->name, count, (unsigned long long)(calls * 1000 / time_ms),
             (unsigned long long)(writes * 1000 / time_ms), (unsigned long long)slowest_us / 1000);
    TEST_CHECK(writes > 0);
    if (load->counts) check_count(&first, writes);
}

static void run_loads(const char *store, bool is_full)
{
    struct sherd_client *clients[CLIENTS_MAX];
    unsigned count = is_full ? CLIENTS_MAX : 16;
    struct cluster c;

    test_say("store: %s", store);
    cluster_up(&c, "4+2", (const char *[]){"--store", store, NULL});
    for (unsigned i = 0; i < count; i++)
        clients[i] = cluster_client(&c, CLIENT_MS);
    for (const struct load *load = loads; load < loads + LEN(loads); load++)
        for (unsigned n = is_full ? 1 : count; n <= count; n *= 8)
            compete(load, clients, n, is_full ? 2000 : 500);
    for (unsigned i = 0; i < count; i++)
        sherd_close(clients[i]);
    cluster_down(&c);
}

int main(int argc, char **argv)
{
    struct test test;

    test_begin(&test, "hot_key", argc, argv);
    run_loads("memory", test.full);
    if (test.full) run_loads("disk", true);
    return test_end(&test);
}
