/* raft_jobs.c - the transactions of RAFT requests in a real etcd, at times that the test chooses.
 * Its argument is etcd's URL. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <sherd/sherd.h>
#include <stdio.h>

#include "client/base/clock.h"
#include "server/raft/job.h"
#include "server/raft/space.h"

#define LEN(array)    (sizeof(array) / sizeof((array)[0]))
#define TEXT(literal) ((struct sherd_bytes){literal, sizeof(literal) - 1})

enum { EXPIRY_MS = 0x10ff }; /* the next millisecond changes two of its bytes */

static struct sherd_etcd *etcd;
static struct sherd_partitions map = {.cluster = 7, .term = 1};
static struct sherd_raft_versions versions;
static uint16_t ns;
static struct sherd_raft_job *job; /* the last one, from which results borrow */

static int begin(struct sherd_bytes key, struct sherd_raft_request request)
{
    uint8_t whole[SHERD_KEY_BYTES_MAX], body[256];
    const struct sherd_request r = {
        .key = {whole, sherd_key_in(ns, key, whole)},
        .body = {body, sherd_raft_request_bytes(&request)},
    };

    sherd_raft_request_encode(&request, body);
    if (job) sherd_raft_job_free(job);
    job = NULL;

    int rc = sherd_raft_job_new(&r, &map, sherd_clock_now_us(), &job);

    if (rc == 0) job->versions = &versions;
    return rc;
}

static struct sherd_raft_result result_of_job(void)
{
    struct sherd_raft_result result;

    assert_int_equal(sherd_raft_result_decode(job->result, &result), 0);
    return result;
}

static struct sherd_raft_result run(struct sherd_bytes key, uint64_t now_ms,
                                    struct sherd_raft_request request)
{
    const char *prefix = sherd_etcd_prefix(etcd);
    bool has_ended = false;

    assert_int_equal(begin(key, request), 0);
    job->now_ms = now_ms;
    while (!has_ended) {
        json_t *reply = NULL;

        assert_int_equal(sherd_etcd_call(etcd, sherd_raft_job_request(job, prefix), &reply), 0);
        has_ended = sherd_raft_job_take(job, prefix, 0, reply);
        json_decref(reply);
    }
    return result_of_job();
}

static uint64_t put(struct sherd_bytes key, uint64_t expires_ms)
{
    struct sherd_raft_result result = run(
        key, 1, (struct sherd_raft_request){.operation = SHERD_RAFT_PUT, .expires_ms = expires_ms});

    assert_int_equal(result.outcome, SHERD_OK);
    return result.revision;
}

static struct sherd_raft_result get(struct sherd_bytes key, uint64_t now_ms)
{
    return run(key, now_ms, (struct sherd_raft_request){.operation = SHERD_RAFT_GET});
}

static int take_new_namespace(void **state)
{
    (void)state;
    ns++;
    return 0;
}

static void what_was_seen_to_expire_stays_gone_for_a_slower_clock(void **state)
{
    static const struct {
        uint8_t operation, condition;
        enum sherd_outcome before, after; /* a millisecond before the expiry, and at it */
    } rows[] = {
        {SHERD_RAFT_GET,    SHERD_RAFT_ALWAYS,      SHERD_OK,       SHERD_NOT_FOUND},
        {SHERD_RAFT_STAT,   SHERD_RAFT_ALWAYS,      SHERD_OK,       SHERD_NOT_FOUND},
        {SHERD_RAFT_PUT,    SHERD_RAFT_IF_ABSENT,   SHERD_CONFLICT, SHERD_OK       },
        {SHERD_RAFT_PUT,    SHERD_RAFT_IF_PRESENT,  SHERD_OK,       SHERD_NOT_FOUND},
        {SHERD_RAFT_PUT,    SHERD_RAFT_IF_REVISION, SHERD_OK,       SHERD_NOT_FOUND},
        {SHERD_RAFT_DELETE, SHERD_RAFT_IF_PRESENT,  SHERD_OK,       SHERD_NOT_FOUND},
        {SHERD_RAFT_DELETE, SHERD_RAFT_IF_REVISION, SHERD_OK,       SHERD_NOT_FOUND},
    };

    (void)state;
    for (size_t i = 0; i < 2 * LEN(rows); i++) {
        bool is_late = i % 2 == 1;
        uint64_t revision = put(TEXT("key"), EXPIRY_MS);
        struct sherd_raft_request r = {.operation = rows[i / 2].operation,
                                       .condition = rows[i / 2].condition};

        if (r.condition == SHERD_RAFT_IF_REVISION) r.revision = revision;
        assert_int_equal(run(TEXT("key"), EXPIRY_MS - 1 + is_late, r).outcome,
                         is_late ? rows[i / 2].after : rows[i / 2].before);
        if (is_late) assert_int_not_equal(get(TEXT("key"), 1).revision, revision);
    }
}

static void a_conflict_brings_the_value_and_changes_nothing(void **state)
{
    struct sherd_raft_request r = {
        .operation = SHERD_RAFT_PUT, .value = TEXT("a\0b"), .attributes = TEXT("more")};

    (void)state;
    uint64_t revision = run(TEXT("key"), 1, r).revision;
    r = (struct sherd_raft_request){.operation = SHERD_RAFT_DELETE,
                                    .condition = SHERD_RAFT_IF_REVISION,
                                    .revision = revision + 1};
    struct sherd_raft_result met = run(TEXT("key"), 1, r);
    assert_int_equal(met.outcome, SHERD_CONFLICT);
    assert_int_equal(met.value.size, 3);
    assert_memory_equal(met.value.data, "a\0b", 3);
    assert_int_equal(met.attributes.size, 4);
    assert_memory_equal(met.attributes.data, "more", 4);
    assert_int_equal(get(TEXT("key"), 1).revision, revision);
}

static struct sherd_raft_result swap(uint64_t expected, uint64_t now_ms)
{
    return run(TEXT("key"), now_ms,
               (struct sherd_raft_request){.operation = SHERD_RAFT_PUT,
                                           .condition = SHERD_RAFT_IF_REVISION,
                                           .revision = expected});
}

static void a_version_names_its_value_through_seconds_and_terms(void **)
{
    uint64_t first = put(TEXT("key"), 0);

    map.term += SHERD_TERM_GAP;
    assert_int_equal(swap(first + 1, 100'000).outcome, SHERD_CONFLICT);
    assert_int_equal(get(TEXT("key"), 100'000).revision, first);

    struct sherd_raft_result second = swap(first, 200'000);

    assert_int_equal(second.outcome, SHERD_OK);
    assert_int_equal(second.revision >> 20, 200);
    assert_int_equal(get(TEXT("key"), 200'000).revision, second.revision);
    assert_int_equal(swap(first, 200'000).outcome, SHERD_CONFLICT);
    assert_int_equal(swap(second.revision, 200'000).outcome, SHERD_OK);
}

static void versions_grow_among_servers_whose_clocks_differ(void **)
{
    struct sherd_raft_versions servers[3] = {};
    uint64_t last = 0;

    for (uint64_t i = 0; i < 30; i++) {
        const struct sherd_raft_request r = {.operation =
                                                 i % 4 ? SHERD_RAFT_PUT : SHERD_RAFT_DELETE};

        versions = servers[i % 3];

        uint64_t version =
            run(TEXT("key"), 300'000 + i * 200 + (i % 3 == 1 ? 5000 : 0), r).revision;

        assert_true(version > last);
        last = version;
        servers[i % 3] = versions;
    }
}

static void a_value_without_a_base_keeps_its_version(void **)
{
    const struct sherd_raft_keyspace space = {sherd_etcd_prefix(etcd), map.cluster, ns};
    struct sherd_raft_names names;
    json_t *reply = nullptr;

    sherd_raft_names_init(&names, &space, TEXT("key"));

    json_t *steps = json_pack(
        "[oo]",
        sherd_etcd_step("request_put",
                        sherd_etcd_put((struct sherd_bytes){names.meta, names.size},
                                       TEXT("\377\377\377\377\377\377\377\377\3\0\0\0"), 0)),
        sherd_etcd_step("request_put", sherd_etcd_put((struct sherd_bytes){names.value, names.size},
                                                      TEXT("old"), 0)));
    const struct sherd_etcd_request request = {
        .method = "kv/txn", .body = sherd_etcd_txn(json_array(), steps, json_array())};

    assert_int_equal(sherd_etcd_call(etcd, request, &reply), 0);
    map.term = SHERD_TERM_GAP;

    uint64_t version = (UINT64_C(1) << 40) + (uint64_t)sherd_etcd_revision(reply);

    json_decref(reply);
    assert_int_equal(get(TEXT("key"), 1).revision, version);
    assert_memory_equal(result_of_job().value.data, "old", 3);
    assert_int_equal(swap(version, 1'800'000'000'000).outcome, SHERD_OK);
    assert_true(result_of_job().revision > version);
}

/* Returns whether the job has ended. */
static bool fail_to_move_on(uint8_t operation, int status)
{
    assert_int_equal(begin(TEXT("key"), (struct sherd_raft_request){.operation = operation}), 0);
    job->now_ms = 1'900'000'000'000;
    json_decref(sherd_raft_job_request(job, "/").body);
    return sherd_raft_job_take(job, "/", status, nullptr);
}

static void a_failure_to_move_the_second_on_changes_nothing(void **)
{
    assert_true(fail_to_move_on(SHERD_RAFT_PUT, -ETIMEDOUT));
    assert_int_equal(result_of_job().outcome, SHERD_NO_QUORUM);
    assert_true(fail_to_move_on(SHERD_RAFT_PUT, -ENOSPC));
    assert_int_equal(result_of_job().outcome, SHERD_FULL);
    assert_false(fail_to_move_on(SHERD_RAFT_DELETE, -ENOSPC)); /* a delete makes space */
    json_decref(sherd_raft_job_request(job, "/").body);
    assert_int_equal(job->next_second, 0);
}

static void pages_have_each_valid_key_of_the_prefix_once(void **state)
{
    enum { KEYS = SHERD_RAFT_PAGE_KEYS_MAX + 20 };
    struct sherd_raft_request r = {.operation = SHERD_RAFT_LIST};
    uint8_t seen[KEYS] = {0}, after[SHERD_KEY_MAX];
    unsigned pages = 0;

    (void)state;
    for (unsigned i = 0; i < KEYS; i++) {
        const uint8_t key[] = {i % 3 == 0 ? 'b' : 'a', (uint8_t)i, (uint8_t)(i >> 8)};

        put((struct sherd_bytes){key, sizeof(key)}, i % 3 == 1 ? EXPIRY_MS : 0);
    }
    do {
        struct sherd_raft_result page = run(TEXT("a"), EXPIRY_MS, r);
        struct sherd_bytes key;
        uint32_t size = 0;

        while (sherd_raft_next_item(&page.items, &key, &size))
            seen[((const uint8_t *)key.data)[1] | ((const uint8_t *)key.data)[2] << 8]++;
        r.after =
            (struct sherd_bytes){memcpy(after, page.after.data, page.after.size), page.after.size};
        pages++;
    } while (r.after.size != 0);
    assert_int_equal(pages, 2);
    for (unsigned i = 0; i < KEYS; i++)
        assert_int_equal(seen[i], i % 3 == 2);
}

static void malformed_requests_are_refused(void **state)
{
    static const char long_key[SHERD_KEY_MAX + 1] = "key";
    static const struct sherd_raft_request plain,
        requests[] = {
            {.operation = SHERD_RAFT_DELETE + 1},
            {.operation = SHERD_RAFT_GET, .condition = SHERD_RAFT_IF_PRESENT},
            {.operation = SHERD_RAFT_GET, .value = {"x", 1}},
            {.operation = SHERD_RAFT_DELETE, .condition = SHERD_RAFT_IF_ABSENT},
            {.operation = SHERD_RAFT_PUT, .condition = SHERD_RAFT_IF_REVISION},
            {.operation = SHERD_RAFT_LIST, .after = {"\0x", 2}},
    };

    (void)state;
    for (size_t i = 0; i < LEN(requests); i++)
        assert_int_equal(begin(TEXT("key"), requests[i]), -EBADMSG);
    assert_int_equal(begin(TEXT(""), plain), -EBADMSG);
    assert_int_equal(begin(TEXT("\0own"), plain), -EBADMSG);
    assert_int_equal(begin((struct sherd_bytes){long_key, sizeof(long_key)}, plain), -EBADMSG);
    put((struct sherd_bytes){long_key, SHERD_KEY_MAX}, 0);
}

static void a_write_that_may_have_happened_is_uncertain(void **state)
{
    static const struct {
        int status;
        enum sherd_outcome of_write;
    } rows[] = {
        {-ETIMEDOUT, SHERD_UNCERTAIN},
        {-ENOSPC,    SHERD_UNCERTAIN},
        {-EPROTO,    SHERD_UNCERTAIN},
        {-ENOTCONN,  SHERD_NO_QUORUM},
        {-EACCES,    SHERD_NO_QUORUM},
    };

    (void)state;
    for (size_t i = 0; i < 2 * LEN(rows); i++) {
        bool is_write = i % 2 == 1;
        struct sherd_raft_request r = {.operation = is_write ? SHERD_RAFT_PUT : SHERD_RAFT_GET};

        assert_int_equal(begin(TEXT("key"), r), 0);
        struct sherd_etcd_request request = sherd_raft_job_request(job, "/");
        assert_int_equal(request.is_repeatable, !is_write);
        json_decref(request.body);
        assert_true(sherd_raft_job_take(job, "/", rows[i / 2].status, NULL));
        assert_int_equal(result_of_job().outcome,
                         is_write ? rows[i / 2].of_write : SHERD_NO_QUORUM);
    }
}

static void users_get_a_quarter_of_the_quota(void **state)
{
    static const struct {
        const char *status;
        bool is_exhausted;
    } rows[] = {
        {"{\"dbSize\":\"1900000000\",\"dbSizeInUse\":\"536870911\"}",             false},
        {"{\"dbSizeInUse\":\"536870912\"}",                                       true },
        {"{\"dbSize\":\"536870912\"}",                                            true },
        {"{\"dbSizeInUse\":\"1000\",\"dbSizeQuota\":\"4000\"}",                   true },
        {"{\"dbSizeInUse\":\"1000\",\"errors\":[\"memberID:1 alarm:NOSPACE \"]}", true },
    };

    (void)state;
    for (size_t i = 0; i < LEN(rows); i++) {
        json_t *status = json_loads(rows[i].status, 0, NULL);
        struct sherd_etcd_status read = sherd_etcd_status_of(status);

        assert_int_equal(sherd_raft_space_is_exhausted(&read), rows[i].is_exhausted);
        json_decref(status);
    }
}

int main(int argc, char **argv)
{
#define CASE(name) cmocka_unit_test_setup(name, take_new_namespace)
    static const struct CMUnitTest tests[] = {
        CASE(what_was_seen_to_expire_stays_gone_for_a_slower_clock),
        CASE(a_conflict_brings_the_value_and_changes_nothing),
        CASE(a_version_names_its_value_through_seconds_and_terms),
        CASE(versions_grow_among_servers_whose_clocks_differ),
        CASE(a_value_without_a_base_keeps_its_version),
        CASE(a_failure_to_move_the_second_on_changes_nothing),
        CASE(pages_have_each_valid_key_of_the_prefix_once),
        CASE(malformed_requests_are_refused),
        CASE(a_write_that_may_have_happened_is_uncertain),
        CASE(users_get_a_quarter_of_the_quota),
    };
#undef CASE
    static struct sherd_conf conf = {.cluster = "jobs"};

    if (argc != 2) return 2;
    snprintf(conf.etcd.urls, sizeof(conf.etcd.urls), "%s", argv[1]);
    if (sherd_etcd_open(&conf, &etcd) < 0) return 2;

    int failures = cmocka_run_group_tests_name("raft_jobs", tests, NULL, NULL);
    if (job) sherd_raft_job_free(job);
    sherd_etcd_close(etcd);
    return failures;
}
