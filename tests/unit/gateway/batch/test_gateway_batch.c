/* Which jobs may join a batch whose read has begun, and how a batch validates what it has read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/gateway/core/batch.h"
#include "tests/support/client_fixture.h"

enum { SLOW_US = 300000 };

static struct gateway_job jobs[2];
static bool is_done;

static bool only_look(struct gateway_job *job) { return job->keys[0].item->exists; }

static bool overwrite(struct gateway_job *job)
{
    gateway_item_set(job->keys[0].item, TEXT(job == jobs ? "first" : "late"),
                     (struct sherd_bytes){0}, 0, job->now_ms);
    return true;
}

static struct gateway_job *next_job(const struct gateway_job *last)
{
    return last == jobs ? &jobs[1] : NULL;
}

static void on_done(struct gateway_batch *batch, enum sherd_outcome outcome)
{
    (void)batch;
    assert_int_equal(outcome, SHERD_OK);
    is_done = true;
}

static void run_batch(struct gateway_batch *batch)
{
    batch->next_job = next_job;
    batch->done = on_done;
    is_done = false;
    gateway_batch_start(batch);
    POLL_UNTIL(sherd_client_engine(batch->client), is_done);
}

static void a_late_job_joins_only_a_write_that_has_read_enough(void **state)
{
    static const struct {
        bool (*first)(struct gateway_job *job), (*late)(struct gateway_job *job);
        enum gateway_need first_need; /* the late job needs the value */
        bool needs_version;
        size_t late_count;
        const char *value;
    } cases[] = {
        {overwrite, overwrite, GATEWAY_NEED_VALUE, false, 1, "late" },
        {overwrite, only_look, GATEWAY_NEED_VALUE, false, 1, "first"},
        {only_look, only_look, GATEWAY_NEED_VALUE, false, 0, "old"  },
        {overwrite, overwrite, GATEWAY_NEED_META,  false, 0, "first"},
        {overwrite, overwrite, GATEWAY_NEED_VALUE, true,  0, "first"},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < LEN(cases); i++) {
        struct gateway_key first_key = {.key = TEXT("k"), .need = cases[i].first_need};
        struct gateway_key late_key = {.key = TEXT("k"), .need = GATEWAY_NEED_VALUE};
        struct gateway_job *first = &jobs[0];

        jobs[0] = (struct gateway_job){
            .keys = &first_key, .key_count = 1, .lane_count = 1, .run = cases[i].first};
        jobs[1] = (struct gateway_job){.keys = &late_key,
                                       .key_count = 1,
                                       .lane_count = 1,
                                       .run = cases[i].late,
                                       .needs_version = cases[i].needs_version};
        assert_int_equal(set(f, "k", TEXT("old")), SHERD_OK);

        struct gateway_batch *batch = gateway_batch_new(f->client, &first, 1);
        run_batch(batch);
        assert_int_equal(batch->late_count, cases[i].late_count);
        assert_int_equal(batch->job_count, 1 + cases[i].late_count);
        gateway_batch_free(batch);
        check_value(f, "k", TEXT(cases[i].value));
    }
}

static void delay(void *context)
{
    (void)context;
    usleep(SLOW_US);
}

static struct sherd_alarm alarm_of_delay = {.ring = delay};
static struct sherd_engine *engine;

/* The alarm rings after the validation has begun. */
static bool look_slowly(struct gateway_job *job)
{
    sherd_engine_set_alarm(engine, &alarm_of_delay, 0);
    return only_look(job);
}

static bool validates_by_transaction(struct fixture *f, const char *second_key)
{
    struct gateway_key keys[] = {
        {.key = TEXT("k"),            .need = GATEWAY_NEED_VALUE},
        { .key = TEXT(second_key), .need = GATEWAY_NEED_VALUE,                 .index = 1},
    };
    struct gateway_job job = {.keys = keys, .key_count = 2, .lane_count = 2, .run = look_slowly};
    struct gateway_batch *batch = gateway_batch_new(f->client, (struct gateway_job *[]){&job}, 1);
    bool has_transaction;

    engine = sherd_client_engine(f->client);
    run_batch(batch);
    has_transaction = batch->txn != NULL;
    gateway_batch_free(batch);
    return has_transaction;
}

static void a_slow_validation_of_an_absent_key_takes_a_transaction(void **state)
{
    assert_int_equal(set(*state, "k", TEXT("value")), SHERD_OK);
    assert_int_equal(set(*state, "present", TEXT("value")), SHERD_OK);
    assert_true(validates_by_transaction(*state, "absent"));
    assert_false(validates_by_transaction(*state, "present"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_late_job_joins_only_a_write_that_has_read_enough),
        ON_CLUSTER(a_slow_validation_of_an_absent_key_takes_a_transaction),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
