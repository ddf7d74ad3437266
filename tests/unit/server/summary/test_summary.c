/* The summary of a partition in memory, which a service keeps until a record changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

static bool ask(struct sherd_digest *out)
{
    static const uint8_t body[SHERD_DIGEST_SUMMARY_BYTES];
    const struct sherd_request r = {
        .kind = SHERD_LIST, .what = SHERD_LIST_DIGEST, .body = {body, sizeof(body)}
    };
    struct sherd_answer a = {0};

    sherd_listing_answer(&s->listing, &r, &sherd_all_rights, NULL, &a);
    return sherd_digest_decode(a.body, out);
}

static struct sherd_digest whole(void)
{
    struct sherd_digest digest = {0};

    assert_true(ask(&digest));
    assert_true(digest.last == UINT64_MAX);
    return digest;
}

static void write_aged(uint64_t age_ms)
{
    serve(request_of(SHERD_PREPARE, age_ms));
    serve(request_of(SHERD_COMMIT, age_ms));
}

static void it_follows_every_change(void **state)
{
    struct sherd_store_key key = sherd_records_key(&s->node.records, (struct sherd_bytes){"k", 1});
    uint64_t first;

    (void)state;
    assert_int_equal(whole().sum, 0);
    write_aged(1);
    first = whole().sum;
    assert_true(first != 0 && whole().count == 0);
    serve(request_of(SHERD_PREPARE, 0));
    assert_int_equal(whole().count, 1);
    serve(request_of(SHERD_COMMIT, 0));
    assert_true(whole().sum != first && whole().count == 0);
    assert_int_equal(sherd_records_strip(&s->node.records, &key, held().entries[0].handle), 0);
    assert_int_equal(whole().count, 1);
    s->node.stores.main->ops->drop_partition(s->node.stores.main, 0);
    assert_true(whole().sum == 0 && whole().count == 0);
}

static void clients_do_not_wait_for_a_new_one(void **state)
{
    struct sherd_digest digest;

    (void)state;
    write_aged(1);
    digest = whole();
    signals.is_serving = true;
    assert_true(whole().sum == digest.sum);
    write_aged(0);
    assert_false(ask(&digest));
    signals.is_serving = false;
}

static void many_keys_take_several_requests_and_count_once(void **state)
{
    enum { KEYS = 8 * SHERD_DIGEST_RECORDS + 10 };
    struct sherd_store *store = s->node.stores.main;
    struct sherd_digest digest = {0};
    char name[16];

    (void)state;
    store->ops->limit(store, 64 << 20, 0);
    for (unsigned i = 0; i < KEYS; i++) {
        struct sherd_request r = request_of(SHERD_PREPARE, 0);

        r.key = (struct sherd_bytes){name, (size_t)snprintf(name, sizeof(name), "%u", i)};
        serve(r);
    }
    assert_true(ask(&digest));
    assert_true(digest.last < UINT64_MAX);
    assert_int_equal(whole().count, KEYS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_follows_every_change, set_up, tear_down),
        cmocka_unit_test_setup_teardown(clients_do_not_wait_for_a_new_one, set_up, tear_down),
        cmocka_unit_test_setup_teardown(many_keys_take_several_requests_and_count_once, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
