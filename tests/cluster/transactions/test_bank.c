/* test_bank.c - clients die between any two steps of a transaction, again and again: nobody waits
 * for what they left behind for longer than is promised, none of it stays, and nothing is half
 * applied.
 *
 * A teller is this program again (--teller), so that it is a process of its own. Under servers that
 * fail, tellers are part of tests/chaos/run.sh. */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/cluster/harness/bank.h"
#include "tests/cluster/harness/cluster.h"

enum {
    TELLERS = 6, /* that die; one more lives */
    TEXT_SIZE = 24,
    STEPS_MAX = 12,    /* of a kind, before the one that is the last */
    LIFE_MS = 1500,    /* for one that does not come to its step */
    BLOCKED_MS = 3000, /* two seconds until others may end a transaction, and one to do it */
    END_MS = 20000,
    RECORDS_MS = 30000,
};

static atomic_bool stop;

static void on_stop(int number)
{
    (void)number;
    stop = true;
}

/* --teller FILE SEEDS NUMBER SEED */
static int work(char **argv)
{
    struct teller teller = {
        .file = argv[0],
        .seeds = argv[1],
        .number = (uint32_t)strtoul(argv[2], NULL, 10),
        .random = strtoull(argv[3], NULL, 10),
        .stop = &stop,
    };

    signal(SIGTERM, on_stop);
    teller_work(&teller);
    return 0;
}

/* ---- Whoever comes to an account that a dead client was about to change ---- */

struct visitor {
    struct sherd_client *client;
    pthread_t thread;
    atomic_bool stop;
    uint64_t visits, failed, slow, slowest_us;
};

/* Each account that a visit needs may have had another dead client in the way. */
static void note_visit(struct visitor *v, unsigned accounts, uint64_t began_us, bool is_good)
{
    uint64_t took_us = (test_now_us() - began_us) / accounts;

    if (took_us > v->slowest_us) v->slowest_us = took_us;
    v->slow += took_us > (uint64_t)BLOCKED_MS * 1000 * test_patience();
    v->visits++;
    v->failed += !is_good;
}

/* Two balances, as they are. */
static enum sherd_outcome rewrite(void *context, struct sherd_txn *t)
{
    const unsigned *account = context;
    enum sherd_outcome outcome = SHERD_OK;
    char name[BANK_NAME_SIZE];

    for (unsigned i = 0; i < 2 && outcome == SHERD_OK; i++) {
        struct sherd_bytes key = bank_account((*account + i) % BANK_ACCOUNTS, name);
        struct sherd_value value = {0};
        int rc = sherd_txn_get(t, key, &outcome, &value);
        if (rc == 0 && outcome == SHERD_OK)
            rc = sherd_txn_set(t, key, (struct sherd_bytes){value.data, value.size}, 0);
        sherd_value_fini(&value);
        if (rc < 0) abort();
    }
    return outcome;
}

static void visit_two(struct visitor *v, unsigned account)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint64_t began_us = test_now_us();

    if (sherd_txn_run(v->client, END_MS, rewrite, &account, &outcome) < 0) abort();
    note_visit(v, 2, began_us, outcome == SHERD_OK);
}

/* Reads a balance and, but while the bank is closed, writes it again as it is. */
static void visit(struct visitor *v, unsigned account)
{
    char name[BANK_NAME_SIZE];
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = bank_account(account, name)};
    struct sherd_op set = {.kind = SHERD_OP_CAS, .key = get.key};
    uint64_t began_us = test_now_us();

    if (sherd_run(v->client, &get) < 0) abort();
    note_visit(v, 1, began_us, get.outcome == SHERD_OK);
    began_us = test_now_us();
    set.value = (struct sherd_bytes){get.result.data, get.result.size};
    set.expect = get.result.version;
    set.outcome = SHERD_OK;
    if (get.outcome == SHERD_OK && !bank_is_closed() && sherd_run(v->client, &set) < 0) abort();
    note_visit(v, 1, began_us, set.outcome == SHERD_OK || set.outcome == SHERD_CONFLICT);
    sherd_value_fini(&get.result);
}

static void *visit_all(void *context)
{
    struct visitor *v = context;

    for (unsigned i = 0; !v->stop; i++) {
        visit(v, i % BANK_ACCOUNTS);
        if (i % 4 == 0 && !bank_is_closed()) visit_two(v, i % BANK_ACCOUNTS);
    }
    return NULL;
}

/* ---- The test ---- */

struct tellers {
    const char *seeds;
    uint64_t *random;
    uint32_t started;
    pid_t pid[TELLERS + 1];
    uint64_t end_ms[TELLERS + 1];
};

static void start_teller(struct tellers *t, unsigned i)
{
    static const char *const steps[] = {"prepare_sent",  "first_ack",   "quorum",
                                        "before_commit", "commit_half", "abort_sent"};
    char self[512] = "", file[PROCESS_ROOT_SIZE + 32], number[TEXT_SIZE], seed[TEXT_SIZE];
    char name[TEXT_SIZE], die_at[64];
    const char *argv[] = {self, "--teller", file, t->seeds, number, seed, NULL};
    const char *more[] = {i < TELLERS ? die_at : NULL, NULL};

    TEST_CHECK(readlink("/proc/self/exe", self, sizeof(self) - 1) > 0);
    snprintf(file, sizeof(file), "%s/teller-%u.bank", process_root(), ++t->started);
    snprintf(number, sizeof(number), "%u", t->started);
    snprintf(seed, sizeof(seed), "%llu", (unsigned long long)test_random(t->random));
    snprintf(name, sizeof(name), "teller-%u", t->started);
    snprintf(die_at, sizeof(die_at), "SHERD_DIE_AT=%s:%u", steps[test_below(t->random, LEN(steps))],
             1 + test_below(t->random, STEPS_MAX));
    t->pid[i] = process_start(name, argv, more);
    /* A build without hooks has only this. */
    t->end_ms[i] = test_now_ms() + LIFE_MS / 4 + test_below(t->random, LIFE_MS);
}

/* Whether it is dead now. */
static bool is_over(struct tellers *t, unsigned i)
{
    int code = process_wait(t->pid[i], 0);

    if (code == PROCESS_LOST && test_now_ms() >= t->end_ms[i]) {
        kill(t->pid[i], SIGKILL);
        code = process_wait(t->pid[i], END_MS);
    }
    if (code != PROCESS_LOST && code != -SIGKILL) test_fail("a teller ended by itself: %d", code);
    return code != PROCESS_LOST;
}

static void kill_tellers(struct tellers *t, unsigned deaths)
{
    for (unsigned i = 0; i <= TELLERS; i++)
        start_teller(t, i);
    while (deaths > 0) {
        for (unsigned i = 0; i < TELLERS && deaths > 0; i++) {
            if (!is_over(t, i)) continue;
            deaths--;
            start_teller(t, i);
        }
        test_pause_ms(1);
    }
    for (unsigned i = 0; i < TELLERS; i++)
        while (!is_over(t, i))
            test_pause_ms(1);
}

static void end_the_last(const struct tellers *t)
{
    int code;

    kill(t->pid[TELLERS], SIGTERM);
    code = process_wait(t->pid[TELLERS], END_MS * test_patience());
    if (code != 0) test_fail("the last teller ended with %d", code);
}

static void judge_visits(const struct visitor *v)
{
    test_say("%llu visits of accounts meanwhile, %llu longer than %d s, the slowest %.2f s",
             (unsigned long long)v->visits, (unsigned long long)v->slow,
             BLOCKED_MS * test_patience() / 1000, (double)v->slowest_us / 1e6);
    if (v->failed > 0) test_fail("%llu visits failed", (unsigned long long)v->failed);
    /* One is in the way for so long at most; with ten that die a second, now and then the next one
     * has the account before the visitor. */
    if (v->slow > v->visits / 100 ||
        v->slowest_us > UINT64_C(2) * BLOCKED_MS * 1000 * test_patience())
        test_fail("accounts were blocked for longer than one dead client explains");
}

/* Nothing but the accounts is left: no record of a transaction. */
static bool is_tidy(void *context)
{
    struct cluster *c = context;
    struct cluster_node_stats stats;

    for (unsigned i = 0; i < c->nodes; i++)
        if (!cluster_node_stats(c, i, &stats) || stats.shards != BANK_ACCOUNTS) return false;
    return true;
}

static void write_seeds(const struct cluster *c, char *out)
{
    char endpoint[CLUSTER_ENDPOINT_SIZE];

    for (unsigned i = 0; i < c->nodes; i++) {
        cluster_endpoint(c, i, endpoint);
        if (i > 0) strcat(out, ",");
        strcat(out, endpoint);
    }
}

int main(int argc, char **argv)
{
    char seeds[CLUSTER_NODES_MAX * (CLUSTER_ENDPOINT_SIZE + 1)] = "";
    struct tellers tellers = {.seeds = seeds};
    struct visitor visitor = {0};
    struct test test;
    struct cluster c;

    if (argc == 6 && strcmp(argv[1], "--teller") == 0) return work(argv + 2);
    test_begin(&test, "bank", argc, argv);
    tellers.random = &test.random;
    cluster_up(&c, "4+2", NULL);
    write_seeds(&c, seeds);
    visitor.client = cluster_client(&c, END_MS);
    bank_open(visitor.client);
    TEST_CHECK(pthread_create(&visitor.thread, NULL, visit_all, &visitor) == 0);
    kill_tellers(&tellers, test.full ? 1000 : 40);
    test_pause_ms(BLOCKED_MS); /* the visits go on while the last transactions are ended */
    end_the_last(&tellers);
    visitor.stop = true;
    pthread_join(visitor.thread, NULL);
    test_say("%u clients killed in the middle of transactions", tellers.started - 1);
    judge_visits(&visitor);
    bank_judge(visitor.client);
    if (!test_wait(is_tidy, &c, RECORDS_MS * test_patience()))
        test_fail("records of transactions stay");
    sherd_close(visitor.client);
    cluster_expect_quiet(&c);
    cluster_down(&c);
    return test_end(&test);
}
