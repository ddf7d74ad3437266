/* Uploads and downloads that never wait (async.h), over six fake nodes. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sherd/async.h>
#include <sherd/attributes.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { SMALL = 100, LARGE = SHERD_VALUE_MAX + 12345, MANY_CHUNKS = 5 * SHERD_VALUE_MAX };

static uint8_t *bytes; /* MANY_CHUNKS of them */

struct call {
    unsigned count;
    enum sherd_outcome outcome;
};

static void note(void *context, enum sherd_outcome outcome)
{
    struct call *call = context;

    call->count++;
    call->outcome = outcome;
}

static struct sherd_engine *engine_of(const struct fixture *f)
{
    return sherd_client_engine(f->client);
}

static enum sherd_outcome await(struct fixture *f, const struct call *call)
{
    assert_int_equal(call->count, 0); /* never from the call itself */
    POLL_UNTIL(engine_of(f), call->count > 0);
    assert_int_equal(call->count, 1);
    return call->outcome;
}

static struct sherd_upload *begin(struct fixture *f, const struct sherd_op *write, size_t size,
                                  struct call *call)
{
    struct sherd_upload *u = NULL;

    assert_int_equal(sherd_put_open(f->client, write, 0, &u), 0);
    assert_int_equal(sherd_put_submit(u, (struct sherd_bytes){bytes, size}, note, call), 0);
    return u;
}

static struct sherd_upload *upload(struct fixture *f, const struct sherd_op *write, size_t size)
{
    struct call call = {0};
    struct sherd_upload *u = begin(f, write, size, &call);

    assert_int_equal(await(f, &call), SHERD_OK);
    return u;
}

static struct sherd_op commit(struct fixture *f, struct sherd_upload *u)
{
    struct sherd_op result;
    struct call call = {0};

    assert_int_equal(sherd_put_submit_commit(u, &result, note, &call), 0);
    await(f, &call);
    assert_int_equal(result.outcome, call.outcome);
    sherd_put_abandon(u);
    return result;
}

static struct sherd_op put(struct fixture *f, enum sherd_op_kind kind, const char *key,
                           struct sherd_version expect, size_t size)
{
    const struct sherd_op write = {.kind = kind, .key = TEXT(key), .expect = expect};

    return commit(f, upload(f, &write, size));
}

static struct sherd_download *open_large(struct fixture *f, const char *key)
{
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = TEXT(key)};
    struct sherd_download *d = NULL;

    run(f, &look);
    assert_int_equal(sherd_get_open(f->client, &look, &d), 0);
    sherd_value_fini(&look.result);
    return d;
}

static void check_range(struct fixture *f, struct sherd_download *d, size_t at, size_t end)
{
    bool is_end = false;

    sherd_get_seek(d, at);
    while (!is_end) {
        struct sherd_value part;
        struct call call = {0};

        assert_int_equal(sherd_get_submit(d, &part, note, &call), 0);
        assert_int_equal(sherd_get_submit(d, &part, note, &call), -EBUSY);
        assert_int_equal(await(f, &call), SHERD_OK);
        assert_true(part.size <= end - at);
        is_end = part.size == 0;
        if (!is_end) assert_int_equal(memcmp(part.data, bytes + at, part.size), 0);
        at += part.size;
        sherd_value_fini(&part);
    }
    assert_int_equal(at, end);
}

static void wait_until_idle(struct fixture *f)
{
    struct sherd_engine *e = engine_of(f);

    POLL_UNTIL(e, sherd_next_timeout_ms(f->client) == -1);
    assert_int_equal(sherd_engine_pool(e)->active_runs, 0);
    assert_int_equal(sherd_engine_timekeeper(e)->pins, 0);
}

static void a_value_keeps_its_attributes_and_expiry(void **state)
{
    struct fixture *f = *state;
    struct sherd_op write = {.kind = SHERD_OP_SET, .key = TEXT("film")};
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = TEXT("film")};
    struct sherd_download *d = NULL;
    struct sherd_bytes found;
    uint8_t attributes[64];
    size_t size = 0;

    assert_int_equal(set(f, "film", TEXT("old")), SHERD_OK);
    assert_int_equal(sherd_attributes_add(attributes, sizeof(attributes), &size, "a", TEXT("b")),
                     0);
    write.attributes = (struct sherd_bytes){attributes, size};
    write.expires_ms = sherd_now_ms(f->client) + 1000000;
    struct sherd_upload *u = upload(f, &write, LARGE);
    memset(attributes, 0, sizeof(attributes)); /* they were copied */
    assert_int_equal(commit(f, u).outcome, SHERD_OK);

    run(f, &get);
    assert_int_equal(get.outcome, SHERD_TOO_BIG);
    assert_int_equal(get.result.expires_ms, write.expires_ms);
    assert_true(sherd_attributes_find(get.result.attributes, "a", &found));
    assert_int_equal(sherd_get_open(f->client, &get, &d), 0);
    sherd_value_fini(&get.result);
    check_range(f, d, 0, LARGE);
    check_range(f, d, SHERD_VALUE_MAX - 3, LARGE);
    sherd_get_end(d);
}

static void conditions_hold_for_all_sizes(void **state)
{
    static const size_t sizes[] = {SMALL, LARGE};
    const struct sherd_version none = {0};
    struct fixture *f = *state;

    for (size_t i = 0; i < LEN(sizes); i++) {
        const char *key = i == 0 ? "small" : "large";
        size_t size = sizes[i];
        struct sherd_op first;

        assert_int_equal(put(f, SHERD_OP_REPLACE, key, none, size).outcome, SHERD_NOT_FOUND);
        first = put(f, SHERD_OP_ADD, key, none, size);
        assert_int_equal(first.outcome, SHERD_OK);
        assert_int_equal(put(f, SHERD_OP_ADD, key, first.result.version, size).outcome,
                         SHERD_CONFLICT);
        assert_int_equal(put(f, SHERD_OP_CAS, key, first.result.version, size).outcome, SHERD_OK);
        assert_int_equal(put(f, SHERD_OP_CAS, key, first.result.version, size).outcome,
                         SHERD_CONFLICT);
        assert_int_equal(put(f, SHERD_OP_REPLACE, key, none, size + 1).outcome, SHERD_OK);
    }
    check_value(f, "small", (struct sherd_bytes){bytes, SMALL + 1});
    struct sherd_download *d = open_large(f, "large");
    check_range(f, d, 0, LARGE + 1);
    sherd_get_end(d);
}

static void the_condition_is_tested_at_the_commit(void **state)
{
    struct fixture *f = *state;
    const struct sherd_op add = {.kind = SHERD_OP_ADD, .key = TEXT("key")};
    struct sherd_upload *u = upload(f, &add, LARGE);

    assert_int_equal(set(f, "key", TEXT("faster")), SHERD_OK);
    assert_int_equal(commit(f, u).outcome, SHERD_CONFLICT);
    wait_until_idle(f);
    assert_true(f->cluster->deletes > f->cluster->n); /* of both chunks */
    check_value(f, "key", TEXT("faster"));
}

static void other_operations_go_on(void **state)
{
    struct fixture *f = *state;
    const struct sherd_op write = {.kind = SHERD_OP_SET, .key = TEXT("key")};
    struct call call = {0};

    assert_int_equal(set(f, "key", TEXT("old")), SHERD_OK);
    struct sherd_upload *u = begin(f, &write, MANY_CHUNKS, &call);
    check_value(f, "key", TEXT("old"));
    assert_int_equal(sherd_put_submit(u, TEXT("more"), note, &call), -EBUSY);
    assert_int_equal(await(f, &call), SHERD_OK);
    assert_int_equal(commit(f, u).size, MANY_CHUNKS);
}

/* After each number of polls, so that every stage is met. */
static void an_upload_may_be_abandoned_at_any_time(void **state)
{
    struct fixture *f = *state;
    const struct sherd_op write = {.kind = SHERD_OP_SET, .key = TEXT("key")};

    assert_int_equal(set(f, "key", TEXT("old")), SHERD_OK);
    for (unsigned polls = 0; polls < 6; polls++) {
        struct call call = {0};
        struct sherd_upload *u = begin(f, &write, MANY_CHUNKS, &call);

        for (unsigned i = 0; i < polls && call.count == 0; i++)
            assert_true(sherd_poll(f->client, -1) >= 0);
        call.count = 0;
        sherd_put_abandon(u);
        wait_until_idle(f);
        assert_int_equal(call.count, 0);
    }
    assert_true(f->cluster->deletes > 0);
    check_value(f, "key", TEXT("old"));
}

static void a_commit_that_is_abandoned_leaves_a_whole_value(void **state)
{
    struct fixture *f = *state;
    const struct sherd_op write = {.kind = SHERD_OP_SET, .key = TEXT("key")};
    struct call call = {0};

    for (unsigned polls = 0; call.count == 0; polls++) {
        struct sherd_op result, look = {.kind = SHERD_OP_LOOK, .key = write.key};
        struct sherd_upload *u = upload(f, &write, LARGE);

        assert_int_equal(sherd_put_submit_commit(u, &result, note, &call), 0);
        for (unsigned i = 0; i < polls && call.count == 0; i++)
            assert_true(sherd_poll(f->client, -1) >= 0);
        sherd_put_abandon(u);
        wait_until_idle(f);
        run(f, &look);
        if (look.outcome == SHERD_NOT_FOUND && call.count == 0) continue;
        struct sherd_download *d = open_large(f, "key");
        check_range(f, d, 0, LARGE);
        sherd_get_end(d);
    }
}

/* A leak would show under the address sanitizer. */
static void the_client_may_close_while_chunks_are_deleted(void **state)
{
    struct fixture *f = *state;
    const struct sherd_op write = {.kind = SHERD_OP_SET, .key = TEXT("key")};

    sherd_put_abandon(upload(f, &write, LARGE));
    assert_true(sherd_engine_has_waiting(engine_of(f)));
}

static void end_download(void *context, enum sherd_outcome outcome)
{
    struct sherd_download **d = context;

    assert_int_equal(outcome, SHERD_OK);
    sherd_get_end(*d);
    *d = NULL;
}

static void a_download_may_be_ended_at_any_time(void **state)
{
    struct fixture *f = *state;
    struct sherd_value part;
    struct call call = {0};

    assert_int_equal(put(f, SHERD_OP_SET, "key", (struct sherd_version){0}, LARGE).outcome,
                     SHERD_OK);
    struct sherd_download *d = open_large(f, "key");
    assert_int_equal(sherd_get_submit(d, &part, note, &call), 0);
    assert_true(sherd_poll(f->client, 0) >= 0);
    sherd_get_end(d);
    wait_until_idle(f);
    assert_int_equal(call.count, 0);

    d = open_large(f, "key");
    assert_int_equal(sherd_get_submit(d, &part, end_download, &d), 0);
    POLL_UNTIL(engine_of(f), d == NULL);
    assert_in_range(part.size, 1, SHERD_VALUE_MAX);
    sherd_value_fini(&part);
    wait_until_idle(f);
}

static void bad_requests_are_refused(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("key")};
    struct sherd_download *d = NULL;
    struct sherd_upload *u = NULL;
    struct call call = {0};

    assert_int_equal(sherd_get_open(f->client, &op, &d), -EINVAL); /* it found no large value */
    assert_int_equal(sherd_put_open(f->client, &op, 0, &u), -EINVAL);
    op.kind = SHERD_OP_SET;
    op.ns = 99;
    u = begin(f, &op, LARGE, &call);
    assert_int_equal(await(f, &call), SHERD_NO_NAMESPACE);
    assert_int_equal(commit(f, u).outcome, SHERD_NO_NAMESPACE);
    op.attributes = (struct sherd_bytes){bytes, SHERD_ATTRIBUTES_MAX + 1};
    assert_int_equal(sherd_put_open(f->client, &op, 0, &u), -EMSGSIZE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_value_keeps_its_attributes_and_expiry),
        ON_CLUSTER(conditions_hold_for_all_sizes),
        ON_CLUSTER(the_condition_is_tested_at_the_commit),
        ON_CLUSTER(other_operations_go_on),
        ON_CLUSTER(an_upload_may_be_abandoned_at_any_time),
        ON_CLUSTER(a_commit_that_is_abandoned_leaves_a_whole_value),
        ON_CLUSTER(the_client_may_close_while_chunks_are_deleted),
        ON_CLUSTER(a_download_may_be_ended_at_any_time),
        ON_CLUSTER(bad_requests_are_refused),
    };
    int failed;

    bytes = noise(MANY_CHUNKS);
    failed = cmocka_run_group_tests_name("large_async", tests, NULL, NULL);
    free(bytes);
    return failed;
}
