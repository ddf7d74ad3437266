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
    return sherd_raft_job_new(&r, &map, sherd_clock_now_us(), &job);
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

static void no_version_of_an_earlier_term_matches(void **state)
{
    struct sherd_raft_request r = {.operation = SHERD_RAFT_PUT,
                                   .condition = SHERD_RAFT_IF_REVISION,
                                   .revision = put(TEXT("key"), 0)};

    (void)state;
    map.term += SHERD_TERM_GAP;
    struct sherd_raft_result met = run(TEXT("key"), 1, r);
    assert_int_equal(met.outcome, SHERD_CONFLICT);
    assert_true(met.revision > r.revision);
    r.revision = met.revision;
    assert_int_equal(run(TEXT("key"), 1, r).outcome, SHERD_OK);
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

        assert_int_equal(sherd_raft_space_is_exhausted(status), rows[i].is_exhausted);
        json_decref(status);
    }
}

int main(int argc, char **argv)
{
#define CASE(name) cmocka_unit_test_setup(name, take_new_namespace)
    static const struct CMUnitTest tests[] = {
        CASE(what_was_seen_to_expire_stays_gone_for_a_slower_clock),
        CASE(a_conflict_brings_the_value_and_changes_nothing),
        CASE(no_version_of_an_earlier_term_matches),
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
