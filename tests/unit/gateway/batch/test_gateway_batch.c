/* Which jobs may join a batch whose read has begun, and how a batch validates what it has read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "client/gateway/core/batch.h"
#include "tests/support/client_fixture.h"

enum { MANY_KEYS = SHERD_TXN_KEYS_MAX + 1 };

static struct gateway_job jobs[2];
static bool is_done;
static enum sherd_outcome last_outcome;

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
    last_outcome = outcome;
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
        assert_int_equal(last_outcome, SHERD_OK);
        assert_int_equal(batch->late_count, cases[i].late_count);
        assert_int_equal(batch->job_count, 1 + cases[i].late_count);
        gateway_batch_free(batch);
        check_value(f, "k", TEXT(cases[i].value));
    }
}

static struct fake_cluster *cluster;

static bool do_nothing(struct gateway_job *job) { return job != NULL; }

/* A job runs between the read and its validation. */
static bool collect_once(struct gateway_job *job)
{
    cluster->collections++;
    return do_nothing(job);
}

/* Reads the keys "0", "1" and so on, and returns how often they were validated. */
static unsigned read_keys(struct fixture *f, size_t count, bool (*run_job)(struct gateway_job *))
{
    static char names[MANY_KEYS][8];
    struct gateway_key *keys = test_calloc(count, sizeof(*keys));
    struct gateway_job job = {
        .keys = keys, .key_count = count, .lane_count = count, .run = run_job};

    for (size_t i = 0; i < count; i++) {
        snprintf(names[i], sizeof(names[i]), "%u", (uint16_t)i);
        keys[i] =
            (struct gateway_key){.key = TEXT(names[i]), .need = GATEWAY_NEED_VALUE, .index = i};
    }
    cluster = f->cluster;

    struct gateway_batch *batch = gateway_batch_new(f->client, (struct gateway_job *[]){&job}, 1);
    run_batch(batch);

    unsigned validations = batch->validations;
    gateway_batch_free(batch);
    test_free(keys);
    return validations;
}

static void absent_keys_are_validated_again_after_a_collection(void **state)
{
    assert_int_equal(set(*state, "0", TEXT("value")), SHERD_OK);
    assert_int_equal(set(*state, "1", TEXT("value")), SHERD_OK);
    assert_int_equal(read_keys(*state, MANY_KEYS, do_nothing), 1);
    assert_int_equal(last_outcome, SHERD_OK);
    assert_int_equal(read_keys(*state, MANY_KEYS, collect_once), 2);
    assert_int_equal(last_outcome, SHERD_OK);
    assert_int_equal(read_keys(*state, 3, collect_once), 2);
    assert_int_equal(last_outcome, SHERD_OK);
    assert_int_equal(read_keys(*state, 2, collect_once), 1);
    assert_int_equal(last_outcome, SHERD_OK);
}

static void a_read_that_stays_in_doubt_ends_as_a_conflict(void **state)
{
    struct fixture *f = *state;

    f->cluster->keeps_collecting = true;
    read_keys(f, MANY_KEYS, do_nothing);
    assert_int_equal(last_outcome, SHERD_CONFLICT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_late_job_joins_only_a_write_that_has_read_enough),
        ON_CLUSTER(absent_keys_are_validated_again_after_a_collection),
        ON_CLUSTER(a_read_that_stays_in_doubt_ends_as_a_conflict),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
