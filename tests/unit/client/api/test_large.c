/* Values in chunks, over six fake nodes: up, down, and what may come between. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "client/base/clock.h"
#include "client/engine/inspect.h"
#include "coord/operation/large/chunk.h"
#include "tests/support/client_fixture.h"

enum { SIZE = 2 * SHERD_VALUE_MAX + 12345, DEADLINE_US = 10000000, STALL_MS = 10000 };

static bool hides_commits;                    /* they happen, and end UNCERTAIN */
static unsigned full_commits;                 /* so many more end FULL */
static uint8_t last_set[SHERD_KEY_BYTES_MAX]; /* the key of the last upload's first chunk */
static size_t last_set_size;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
int __real_sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op);
int __wrap_sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op);

static void (*commit_done)(struct sherd_op *op);

static void hide_commit(struct sherd_op *op)
{
    op->outcome = SHERD_UNCERTAIN;
    commit_done(op);
}

int __wrap_sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op)
{
    struct sherd_chunk chunk;

    if (full_commits > 0 && op->kind == SHERD_OP_JOIN) {
        full_commits--;
        sherd_op_clear_results(op);
        op->outcome = SHERD_FULL;
        return 0;
    }
    if (hides_commits && op->kind == SHERD_OP_JOIN) {
        commit_done = op->done;
        op->done = hide_commit;
    }
    if (op->kind == SHERD_OP_SET && sherd_chunk_parse(op->key, &chunk) && chunk.index == 0) {
        memcpy(last_set, op->key.data, op->key.size);
        last_set_size = op->key.size;
    }
    return __real_sherd_engine_submit(e, op);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static struct sherd_upload *begin(struct fixture *f, const char *key, uint32_t within_ms)
{
    struct sherd_upload *u = NULL;

    assert_int_equal(sherd_put_begin(f->client, TEXT(key), 0, within_ms, &u), 0);
    return u;
}

/* In parts that fit no chunk. */
static void add(struct sherd_upload *u, const uint8_t *bytes, size_t size)
{
    enum sherd_outcome outcome = SHERD_LOST;

    for (size_t at = 0, part = 1000003; at < size; at += part) {
        if (part > size - at) part = size - at;
        assert_int_equal(sherd_put_write(u, (struct sherd_bytes){bytes + at, part}, &outcome), 0);
        assert_int_equal(outcome, SHERD_OK);
    }
}

static void put(struct fixture *f, const char *key, const uint8_t *bytes, size_t size)
{
    struct sherd_upload *u = begin(f, key, 0);
    struct sherd_op op;

    add(u, bytes, size);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
    sherd_put_end(u);
}

static struct sherd_download *open_value(struct fixture *f, const char *key, uint64_t size)
{
    struct sherd_download *d = NULL;
    struct sherd_op look;

    assert_int_equal(sherd_get_begin(f->client, TEXT(key), &look, &d), 0);
    assert_int_equal(look.outcome, SHERD_OK);
    assert_int_equal(look.size, size);
    return d;
}

static void check_taken(struct sherd_download *d, const uint8_t *bytes, size_t size)
{
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_value part;
    size_t done = 0;

    while (sherd_get_take(d, &part, &outcome) == 0 && part.size > 0) {
        assert_true(part.size <= size - done);
        assert_int_equal(memcmp(part.data, bytes + done, part.size), 0);
        done += part.size;
        sherd_value_fini(&part);
    }
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(done, size);
}

/* What comes from `at` on is this, and then the end: taken, and read again. */
static void check_from(struct sherd_download *d, uint64_t at, const uint8_t *bytes, size_t size)
{
    uint8_t *part = malloc(777777);
    enum sherd_outcome outcome = SHERD_LOST;
    size_t got = 1;

    sherd_get_seek(d, at);
    check_taken(d, bytes, size);
    sherd_get_seek(d, at);
    for (size_t done = 0; got > 0; done += got) {
        assert_int_equal(sherd_get_read(d, part, 777777, &got, &outcome), 0);
        assert_int_equal(outcome, SHERD_OK);
        assert_true(got <= size - done);
        assert_memory_equal(part, bytes + done, got);
        if (got == 0) assert_int_equal(done, size);
    }
    free(part);
}

static void goes_up_and_down(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = TEXT("film")};

    put(f, "film", bytes, SIZE);
    struct sherd_download *d = open_value(f, "film", SIZE);
    check_from(d, 0, bytes, SIZE);
    check_from(d, SHERD_VALUE_MAX - 1, bytes + SHERD_VALUE_MAX - 1, SIZE - SHERD_VALUE_MAX + 1);
    check_from(d, SIZE - 1, bytes + SIZE - 1, 1);
    check_from(d, SIZE + 5, bytes, 0);
    sherd_get_end(d);
    run(f, &get);
    assert_int_equal(get.outcome, SHERD_TOO_BIG);
    assert_int_equal(get.size, SIZE);
    assert_null(get.result.data);
    free(bytes);
}

static void a_small_one_is_a_plain_value(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(5000);
    struct sherd_download *d = NULL;

    put(f, "note", bytes, 5000);
    check_value(f, "note", (struct sherd_bytes){bytes, 5000});
    d = open_value(f, "note", 5000);
    check_from(d, 4000, bytes + 4000, 1000);
    sherd_get_end(d);
    free(bytes);
}

static void what_was_there_stays_until_the_end(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);

    assert_int_equal(set(f, "key", TEXT("old")), SHERD_OK);
    add(u, bytes, SIZE);
    check_value(f, "key", TEXT("old"));
    sherd_put_end(u);
    check_value(f, "key", TEXT("old"));
    free(bytes);
}

/* From now on chunks start, and do not end. */
static void stall_writes(struct fixture *f)
{
    struct sherd_engine *e = sherd_client_engine(f->client);
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_US;

    assert_int_equal(set(f, "key", TEXT("old")), SHERD_OK); /* so the client has the map */
    for (unsigned i = 0; i < 3; i++)
        atomic_store(&f->cluster->modes[i], FAKE_DOWN);
    while (sherd_engine_is_reachable(e, 0) || sherd_engine_is_reachable(e, 1)) {
        assert_true(sherd_poll(f->client, 10) >= 0);
        assert_true(sherd_clock_now_us() < end_us);
    }
    sherd_engine_waiting(e)->timeout_ms = STALL_MS;
}

/* What waits for a quorum would look at its bytes when there is one again. */
static void who_gives_up_leaves_nothing_under_way(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);

    stall_writes(f);
    add(u, bytes, SHERD_VALUE_MAX + 1);
    assert_int_equal(sherd_engine_pool(sherd_client_engine(f->client))->active_runs, 2);
    sherd_put_end(u);
    assert_int_equal(sherd_engine_pool(sherd_client_engine(f->client))->active_runs, 0);
    free(bytes);
}

static void a_chunk_that_starts_late_is_waited_for_only_until_then(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    uint8_t *bytes = noise(SHERD_VALUE_MAX);
    struct sherd_upload *u = begin(f, "key", 0);

    stall_writes(f);
    add(u, bytes, SHERD_VALUE_MAX);
    assert_true(sherd_poll(f->client, 0) >= 0); /* the pace's period is the present one */
    sherd_pace_take(&sherd_engine_flow(e)->in_flight, SHERD_PACE_BYTES);
    add(u, bytes, 1); /* only now are they chunks */
    assert_int_equal(sherd_engine_pool(e)->active_runs, 2);
    sherd_put_end(u);
    free(bytes);
}

/* Somebody else has the thread, for longer than an operation may take. */
static void be_away(const struct fixture *f)
{
    uint64_t ms =
        sherd_engine_waiting(sherd_client_engine(f->client))->timeout_ms * UINT64_C(6) / 5;

    nanosleep(&(struct timespec){(time_t)(ms / 1000), (long)(ms % 1000) * 1000000}, NULL);
}

static void the_caller_may_be_slow(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE), byte = 0;
    struct sherd_upload *u = begin(f, "key", 0);
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_op op;
    size_t got = 0;

    sherd_engine_waiting(sherd_client_engine(f->client))->timeout_ms = 1500;
    add(u, bytes, SHERD_VALUE_MAX + 1);
    be_away(f);
    add(u, bytes + SHERD_VALUE_MAX + 1, SIZE - SHERD_VALUE_MAX - 1);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
    sherd_put_end(u);
    struct sherd_download *d = open_value(f, "key", SIZE);
    assert_int_equal(sherd_get_read(d, &byte, 1, &got, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    be_away(f);
    check_from(d, 1, bytes + 1, SIZE - 1);
    sherd_get_end(d);
    free(bytes);
}

static void it_may_end_too_late(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "late", 1), *small = begin(f, "late", 1);
    struct sherd_op op, look = {.kind = SHERD_OP_LOOK, .key = TEXT("late")};

    for (uint64_t end_us = sherd_clock_now_us() + 1000; sherd_clock_now_us() < end_us;)
        assert_true(sherd_poll(f->client, 1) >= 0);
    assert_int_equal(sherd_put_write(u, (struct sherd_bytes){bytes, SIZE}, &op.outcome), 0);
    assert_int_equal(op.outcome, SHERD_TIMEOUT); /* nothing is sent in vain */
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_TIMEOUT);
    sherd_put_end(u);
    assert_int_equal(sherd_put_commit(small, &op), 0); /* has no chunk that would notice */
    assert_int_equal(op.outcome, SHERD_TIMEOUT);
    sherd_put_end(small);
    run(f, &look);
    assert_int_equal(look.outcome, SHERD_NOT_FOUND);
    free(bytes);
}

/* As a server does with a chunk that nobody needs. */
static void delete_own(struct fixture *f, struct sherd_bytes key)
{
    struct sherd_op op = {.kind = SHERD_OP_DELETE, .key = key};

    assert_int_equal(sherd_engine_submit(sherd_client_engine(f->client), &op), 0);
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
}

static void delete_chunk(struct fixture *f, const char *key, uint32_t index)
{
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = TEXT(key)};
    uint8_t name[SHERD_KEY_BYTES_MAX];

    run(f, &look);
    struct sherd_chunk chunk = {look.large, look.result.version.client, index, TEXT(key)};
    delete_own(f, (struct sherd_bytes){name, sherd_chunk_key(&chunk, name)});
}

static enum sherd_outcome put_and_lose_a_chunk(struct fixture *f)
{
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_chunk chunk;
    struct sherd_op op;

    add(u, bytes, SIZE);
    add(u, bytes, SIZE);
    assert_true(sherd_chunk_parse((struct sherd_bytes){last_set, last_set_size}, &chunk));
    delete_own(f, (struct sherd_bytes){last_set, last_set_size});
    assert_int_equal(sherd_put_commit(u, &op), 0);
    sherd_put_end(u);
    free(bytes);
    return op.outcome;
}

static void one_that_has_lost_a_chunk_replaces_nothing(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "key", TEXT("old")), SHERD_OK);
    assert_int_equal(put_and_lose_a_chunk(f), SHERD_LOST);
    sherd_get_end(open_value(f, "key", strlen("old")));
}

/* Else the old value would stay, and be a hit. */
static void in_a_cache_it_replaces_the_value_all_the_same(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "key", TEXT("old")), SHERD_OK);
    sherd_engine_current_map(sherd_client_engine(f->client))->ref->map->namespaces.list[0].kind =
        SHERD_CACHE;
    assert_int_equal(put_and_lose_a_chunk(f), SHERD_OK);
}

static enum sherd_outcome read_a_byte(struct sherd_download *d)
{
    enum sherd_outcome outcome = SHERD_OK;
    size_t got = 0;
    uint8_t byte;

    assert_int_equal(sherd_get_read(d, &byte, 1, &got, &outcome), 0);
    return outcome;
}

static void a_chunk_may_be_gone(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);

    put(f, "key", bytes, SIZE);
    delete_chunk(f, "key", 1);
    struct sherd_download *d = open_value(f, "key", SIZE);
    sherd_get_seek(d, SHERD_CHUNK_BYTES);
    assert_int_equal(read_a_byte(d), SHERD_LOST);
    assert_int_equal(set(f, "key", TEXT("new")), SHERD_OK);
    assert_int_equal(read_a_byte(d), SHERD_CONFLICT);
    sherd_get_end(d);
    free(bytes);
}

static void a_value_that_leaves_a_cache_while_it_is_read_is_a_miss(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    enum sherd_outcome outcome;

    put(f, "key", bytes, SIZE);
    delete_chunk(f, "key", 0);
    struct sherd_download *d = open_value(f, "key", SIZE);
    assert_int_equal(sherd_delete(f->client, TEXT("key"), &outcome), 0);
    assert_int_equal(read_a_byte(d), SHERD_CONFLICT);
    sherd_engine_current_map(sherd_client_engine(f->client))->ref->map->namespaces.list[0].kind =
        SHERD_CACHE;
    assert_int_equal(read_a_byte(d), SHERD_NOT_FOUND);
    sherd_get_end(d);
    free(bytes);
}

/* Else it would get a short chunk in its middle, or have its chunks given back. */
static void nothing_is_added_after_a_commit(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_op op;

    add(u, bytes, SIZE);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(sherd_put_write(u, (struct sherd_bytes){"", SHERD_LARGE_MAX}, &outcome),
                     -EINVAL);
    sherd_put_end(u);
    struct sherd_download *d = open_value(f, "key", SIZE);
    check_taken(d, bytes, SIZE);
    sherd_get_end(d);
    free(bytes);
}

static void what_was_committed_is_not_written_again(void **state)
{
    struct fixture *f = *state;
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_op op;

    add(u, (const uint8_t *)"old", 3);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    put(f, "key", (const uint8_t *)"newer", 5);
    assert_int_equal(sherd_put_commit(u, &op), -EINVAL);
    sherd_put_end(u);
    sherd_get_end(open_value(f, "key", 5));
}

/* The sweep looks at the entry of a large value every few minutes, for its chunks. */
static void a_look_of_a_server_keeps_nothing_in_a_cache(void **state)
{
    struct fixture *f = *state;
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = TEXT("key")};

    greet_all(f);
    sherd_engine_admission(sherd_client_engine(f->client))->is_server = true;
    run(f, &look);
    sherd_engine_admission(sherd_client_engine(f->client))->is_server = false;
    assert_int_equal(look.outcome, SHERD_NOT_FOUND);
    assert_int_equal(f->cluster->noticed_reads, 0);
    run(f, &look);
    assert_true(f->cluster->noticed_reads > 0);
}

/* Bytes of an upload by which its first chunks have been answered. */
enum { EARLY = 4 * SHERD_VALUE_MAX + SIZE };

static void it_is_as_safe_as_its_weakest_chunk(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(EARLY);
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_op op;

    f->cluster->modes[2] = FAKE_FULL;
    add(u, bytes, EARLY);
    f->cluster->modes[2] = FAKE_GOOD;
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_in_range(op.shards_held, 1, op.shards_total - 1);
    sherd_put_end(u);
    free(bytes);
}

static void chunks_are_given_back_when_later_ones_find_no_room(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(EARLY);
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_op op;

    add(u, bytes, EARLY);
    set_modes(f, FAKE_FULL);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_FULL);
    assert_true(f->cluster->deletes > f->cluster->n); /* of more than one chunk */
    sherd_put_end(u);
    free(bytes);
}

/* It could fill a store, or empty a cache, with what is refused in the end. */
static void no_more_is_sent_than_the_namespace_allows(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);
    enum sherd_outcome outcome = SHERD_OK;

    add(u, bytes, SIZE);
    sherd_engine_current_map(sherd_client_engine(f->client))
        ->ref->map->namespaces.list[0]
        .value_bytes_max = SIZE;
    assert_int_equal(sherd_put_write(u, (struct sherd_bytes){bytes, SIZE}, &outcome), 0);
    assert_int_equal(outcome, SHERD_TOO_BIG);
    assert_true(f->cluster->deletes > f->cluster->n); /* of more than one chunk */
    sherd_put_end(u);
    free(bytes);
}

static void an_upload_that_is_given_up_leaves_no_chunks(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);

    put(f, "other", bytes, SIZE);
    add(u, bytes, SIZE);
    assert_int_equal(f->cluster->deletes, 0);
    sherd_put_end(u);
    assert_true(f->cluster->deletes > f->cluster->n); /* of more than one chunk */
    free(bytes);
}

static void a_value_that_may_stand_keeps_its_chunks(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_op op;

    add(u, bytes, SIZE);
    hides_commits = true;
    assert_int_equal(sherd_put_commit(u, &op), 0);
    hides_commits = false;
    assert_int_equal(op.outcome, SHERD_UNCERTAIN);
    sherd_put_end(u);
    assert_int_equal(f->cluster->deletes, 0);
    free(bytes);
}

static struct sherd_upload *commit_uncertainly(struct fixture *f, const uint8_t *bytes)
{
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_op op;

    add(u, bytes, SIZE);
    hides_commits = true;
    assert_int_equal(sherd_put_commit(u, &op), 0);
    hides_commits = false;
    assert_int_equal(op.outcome, SHERD_UNCERTAIN);
    return u;
}

/* Nodes free the chunks of the first commit when they see it replaced. */
static void a_second_commit_has_chunks_of_its_own(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE), key[SHERD_KEY_BYTES_MAX];
    struct sherd_upload *u = commit_uncertainly(f, bytes);
    struct sherd_bytes first_chunk = {memcpy(key, last_set, last_set_size), last_set_size};
    struct sherd_op op;

    assert_int_equal(set(f, "key", TEXT("between")), SHERD_OK);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
    sherd_put_end(u);
    delete_own(f, first_chunk);
    struct sherd_download *d = open_value(f, "key", SIZE);
    check_taken(d, bytes, SIZE);
    sherd_get_end(d);
    free(bytes);
}

static void a_second_commit_changes_nothing_if_the_chunks_are_gone(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = commit_uncertainly(f, bytes);
    struct sherd_op op;

    delete_chunk(f, "key", 1);
    assert_int_equal(set(f, "key", TEXT("between")), SHERD_OK);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_UNCERTAIN);
    sherd_put_end(u);
    check_value(f, "key", TEXT("between"));
    free(bytes);
}

static void a_commit_that_finds_no_room_is_tried_again(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);

    full_commits = 2;
    put(f, "key", bytes, SIZE);
    assert_int_equal(full_commits, 0);
    sherd_get_end(open_value(f, "key", SIZE));
    free(bytes);
}

static void pass_minutes(struct fixture *f, unsigned minutes)
{
    uint64_t then_ms = sherd_now_ms(f->client) + minutes * UINT64_C(59000);

    for (unsigned i = 0; i < f->cluster->n; i++)
        f->cluster->ahead_ms[i] += minutes * INT64_C(60000);
    POLL_UNTIL(sherd_client_engine(f->client), sherd_now_ms(f->client) >= then_ms);
}

static enum sherd_outcome add_nothing(struct sherd_upload *u)
{
    enum sherd_outcome outcome = SHERD_LOST;

    assert_int_equal(sherd_put_write(u, (struct sherd_bytes){0}, &outcome), 0);
    return outcome;
}

static void it_may_take_any_time(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_op op;

    add(u, bytes, SIZE - 1);
    for (unsigned i = 0; i < 3; i++) {
        pass_minutes(f, 5);
        assert_int_equal(add_nothing(u), SHERD_OK);
    }
    add(u, bytes + SIZE - 1, 1);
    assert_int_equal(sherd_put_commit(u, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
    sherd_put_end(u);
    struct sherd_download *d = open_value(f, "key", SIZE);
    check_taken(d, bytes, SIZE);
    sherd_get_end(d);
    free(bytes);
}

/* The servers may have freed its chunks. The first upload has only its stamp, the second a claim.
 */
static void but_must_not_pause_for_too_long(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE);
    struct sherd_op op;

    assert_int_equal(set(f, "key", TEXT("old")), SHERD_OK);
    for (unsigned renewals = 0; renewals < 2; renewals++) {
        struct sherd_upload *u = begin(f, "key", 0);

        add(u, bytes, SIZE);
        if (renewals > 0) pass_minutes(f, 1);
        assert_int_equal(add_nothing(u), SHERD_OK);
        pass_minutes(f, 7);
        assert_int_equal(sherd_put_commit(u, &op), 0);
        assert_int_equal(op.outcome, SHERD_TIMEOUT);
        sherd_put_end(u);
        check_value(f, "key", TEXT("old"));
    }
    free(bytes);
}

static void run_inner(struct fixture *f, struct sherd_op op)
{
    assert_int_equal(sherd_client_run_inner(f->client, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
}

/* As earlier releases wrote it: in chunks of 4 MiB without checks. */
static void a_value_in_plain_chunks_is_read(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SIZE), key[SHERD_KEY_BYTES_MAX];
    struct sherd_chunk chunk = {.stamp = 7 << 16, .client = 5, .owner = TEXT("film")};

    for (size_t at = 0; at < SIZE; at += SHERD_VALUE_MAX, chunk.index++) {
        size_t size = SIZE - at < SHERD_VALUE_MAX ? SIZE - at : SHERD_VALUE_MAX;

        run_inner(f, (struct sherd_op){.kind = SHERD_OP_SET,
                                       .key = {key, sherd_chunk_key(&chunk, key)},
                                       .value = {bytes + at, size}});
    }
    run_inner(f, (struct sherd_op){.kind = SHERD_OP_JOIN,
                                   .key = chunk.owner,
                                   .large = chunk.stamp,
                                   .delta = 5,
                                   .number = SIZE});
    struct sherd_download *d = open_value(f, "film", SIZE);
    check_from(d, 0, bytes, SIZE);
    check_from(d, SHERD_VALUE_MAX - 1, bytes + SHERD_VALUE_MAX - 1, SIZE - SHERD_VALUE_MAX + 1);
    sherd_get_end(d);
    free(bytes);
}

static void limits(void **state)
{
    struct fixture *f = *state;
    struct sherd_upload *u = begin(f, "key", 0);
    struct sherd_op op = {
        .kind = SHERD_OP_GET, .key = {"\0key", 4}
    };
    enum sherd_outcome outcome = SHERD_OK;

    assert_int_equal(sherd_put_write(u, (struct sherd_bytes){"", SHERD_LARGE_MAX + 1}, &outcome),
                     0);
    assert_int_equal(outcome, SHERD_TOO_BIG);
    sherd_put_end(u);
    u = NULL;
    assert_int_equal(sherd_put_begin(f->client, (struct sherd_bytes){"", 0}, 0, 0, &u), -EINVAL);
    assert_int_equal(sherd_put_begin(f->client, op.key, 0, 0, &u), -EINVAL);
    assert_int_equal(sherd_submit(f->client, &op), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(goes_up_and_down),
        ON_CLUSTER(a_small_one_is_a_plain_value),
        ON_CLUSTER(what_was_there_stays_until_the_end),
        ON_CLUSTER(who_gives_up_leaves_nothing_under_way),
        ON_CLUSTER(a_chunk_that_starts_late_is_waited_for_only_until_then),
        ON_CLUSTER(the_caller_may_be_slow),
        ON_CLUSTER(it_may_end_too_late),
        ON_CLUSTER(a_chunk_may_be_gone),
        ON_CLUSTER(one_that_has_lost_a_chunk_replaces_nothing),
        ON_CLUSTER(in_a_cache_it_replaces_the_value_all_the_same),
        ON_CLUSTER(a_value_that_leaves_a_cache_while_it_is_read_is_a_miss),
        ON_CLUSTER(nothing_is_added_after_a_commit),
        ON_CLUSTER(what_was_committed_is_not_written_again),
        ON_CLUSTER(it_is_as_safe_as_its_weakest_chunk),
        ON_CLUSTER(chunks_are_given_back_when_later_ones_find_no_room),
        ON_CLUSTER(a_look_of_a_server_keeps_nothing_in_a_cache),
        ON_CLUSTER(no_more_is_sent_than_the_namespace_allows),
        ON_CLUSTER(an_upload_that_is_given_up_leaves_no_chunks),
        ON_CLUSTER(a_value_that_may_stand_keeps_its_chunks),
        ON_CLUSTER(a_second_commit_has_chunks_of_its_own),
        ON_CLUSTER(a_second_commit_changes_nothing_if_the_chunks_are_gone),
        ON_CLUSTER(a_commit_that_finds_no_room_is_tried_again),
        ON_CLUSTER(it_may_take_any_time),
        ON_CLUSTER(but_must_not_pause_for_too_long),
        ON_CLUSTER(a_value_in_plain_chunks_is_read),
        ON_CLUSTER(limits),
    };

    return cmocka_run_group_tests_name("large", tests, NULL, NULL);
}
