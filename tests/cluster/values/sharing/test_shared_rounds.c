/* test_shared_rounds.c - many callers in a handle use one key. They need few requests, and their
 * histories are linearizable, also when handles compete and servers stall. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/cluster.h"
#include "tests/history/check.h"

enum {
    HANDLES = 2,
    CALLERS = 16,
    CALLS = 480,    /* of one history */
    STOPPED = 070,  /* nodes 3 to 5, which leaves no quorum */
    STALL_MS = 150, /* longer than the impatient callers wait */
    IMPATIENT_MS = 60,
    PATIENT_MS = 20000,
    SET_STEP = 1000000, /* keeps the numbers after each set apart */
    TEXT_SIZE = 24,
};

struct mix {
    const char *name;
    unsigned handles;
    unsigned get_percent, set_percent; /* the rest are increments */
    bool stalls;
    unsigned requests_max; /* for each 100 calls, on all nodes; 0: not checked */
};

struct caller {
    struct sherd_op op;
    struct load *load;
    struct sherd_client *client;
    struct history_call *call;
    char text[TEXT_SIZE];
};

struct load {
    const struct mix *mix;
    uint64_t *random;
    uint64_t clock; /* orders the starts and ends of calls, which all happen in one thread */
    char key[TEXT_SIZE];
    unsigned pending, uncertain, failed;
    struct history history;
    struct history_call calls[CALLS];
    struct caller callers[CALLERS];
};

static int64_t number_of(const struct sherd_value *value)
{
    char text[TEXT_SIZE] = "";

    TEST_CHECK(value->size > 0 && value->size < sizeof(text));
    memcpy(text, value->data, value->size);
    return strtoll(text, NULL, 10);
}

static void on_done(struct sherd_op *op);

static void submit(struct caller *caller)
{
    struct load *load = caller->load;
    unsigned percent = test_below(load->random, 100);
    bool is_impatient = load->mix->stalls && test_below(load->random, 4) == 0;
    struct sherd_op *op = &caller->op;

    caller->call = history_add(&load->history, HISTORY_INCREMENT, ++load->clock);
    if (!caller->call) return;
    *op = (struct sherd_op){
        .kind = SHERD_OP_INCREMENT,
        .key = {load->key, strlen(load->key)},
        .delta = 1 + test_below(load->random, 1000),
        .timeout_ms = is_impatient ? IMPATIENT_MS : 0,
        .done = on_done,
        .context = caller
    };
    caller->call->process = (uint32_t)(caller - load->callers);
    if (percent < load->mix->get_percent) {
        caller->call->kind = HISTORY_GET;
        op->kind = SHERD_OP_GET;
    } else if (percent < load->mix->get_percent + load->mix->set_percent) {
        caller->call->kind = HISTORY_SET;
        caller->call->value = (int64_t)load->clock * SET_STEP;
        snprintf(caller->text, TEXT_SIZE, "%lld", (long long)caller->call->value);
        op->kind = SHERD_OP_SET;
        op->value = (struct sherd_bytes){caller->text, strlen(caller->text)};
    } else {
        caller->call->value = op->delta;
    }
    TEST_CHECK(sherd_submit(caller->client, op) == 0);
    load->pending++;
}

static void on_done(struct sherd_op *op)
{
    struct caller *caller = op->context;
    struct history_call *call = caller->call;
    struct load *load = caller->load;

    load->pending--;
    if (op->outcome == SHERD_OK || op->outcome == SHERD_NOT_FOUND) {
        call->end = ++load->clock;
        call->hit = op->kind != SHERD_OP_GET;
        if (op->kind != SHERD_OP_SET)
            call->seen = op->outcome == SHERD_OK ? number_of(&op->result) : HISTORY_NONE;
    } else if (op->outcome == SHERD_UNCERTAIN) {
        load->uncertain++;
    } else {
        if (op->timeout_ms == 0) test_fail("a call ended %s", sherd_outcome_name(op->outcome));
        load->failed++;
        history_remove(call);
    }
    sherd_value_fini(&op->result);
    submit(caller);
}

static void poll_all(struct sherd_client **clients, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        TEST_CHECK(sherd_poll(clients[i], 1) >= 0);
}

static void stall(struct cluster *c, struct sherd_client **clients, unsigned count)
{
    cluster_stop_set(c, STOPPED);
    for (uint64_t end_ms = test_now_ms() + STALL_MS; test_now_ms() < end_ms;)
        poll_all(clients, count);
    cluster_continue_set(c, STOPPED);
}

static uint64_t count_requests(struct cluster *c)
{
    uint64_t sum = 0;

    for (unsigned node = 0; node < c->nodes; node++)
        sum += cluster_number(c, node, "counters.requests");
    return sum;
}

static void check_history(const struct load *load)
{
    struct history_checker *checker = history_checker_new(0);
    enum history_verdict verdict = history_check(checker, &load->history);

    if (verdict == HISTORY_NOT_LINEARIZABLE)
        history_explain(checker, &load->history, load->key, stdout);
    history_checker_free(checker);
    TEST_CHECK(verdict == HISTORY_LINEARIZABLE);
}

static void run_mix(struct test *test, struct cluster *c, struct sherd_client **clients,
                    const struct mix *mix)
{
    static struct load load;
    static unsigned keys;
    uint64_t requests = count_requests(c);
    size_t stall_at = mix->stalls ? CALLS / 4 + test_below(&test->random, CALLS / 2) : SIZE_MAX;

    load = (struct load){
        .mix = mix, .random = &test->random, .history = {.calls = load.calls, .room = CALLS}
    };
    snprintf(load.key, sizeof(load.key), "counter-%u", keys++);
    for (unsigned i = 0; i < CALLERS; i++) {
        load.callers[i] = (struct caller){.load = &load, .client = clients[i % mix->handles]};
        submit(&load.callers[i]);
    }
    while (load.pending > 0) {
        poll_all(clients, mix->handles);
        if (load.history.count < stall_at) continue;
        stall_at = SIZE_MAX;
        stall(c, clients, mix->handles);
    }
    requests = (count_requests(c) - requests) * 100 / CALLS;
    test_say("%s: %llu requests for 100 calls; %u uncertain, %u failed", mix->name,
             (unsigned long long)requests, load.uncertain, load.failed);
    check_history(&load);
    TEST_CHECK(mix->requests_max == 0 || (requests <= mix->requests_max && load.uncertain == 0));
}

int main(int argc, char **argv)
{
    /* Alone, an increment takes 16 requests and a read 4. */
    static const struct mix mixes[] = {
        {"increments",       1,       0,   0, false, 300},
        {"reads",            1,       100, 0, false, 150},
        {"both",             1,       50,  0, false, 600},
        {"competing",        HANDLES, 40,  3, false, 0  },
        {"stalled",          1,       20,  3, true,  0  },
        {"competing, stall", HANDLES, 20,  3, true,  0  },
    };
    struct sherd_client *clients[HANDLES];
    struct cluster c;
    struct test test;

    test_begin(&test, "shared_rounds", argc, argv);
    cluster_up(&c, "4+2", NULL);
    for (unsigned i = 0; i < HANDLES; i++)
        clients[i] = cluster_client(&c, PATIENT_MS);
    for (unsigned round = 0; round < (test.full ? 30U : 1U); round++)
        for (size_t i = 0; i < LEN(mixes); i++)
            run_mix(&test, &c, clients, &mixes[i]);
    for (unsigned i = 0; i < HANDLES; i++)
        sherd_close(clients[i]);
    cluster_down(&c);
    return test_end(&test);
}
