/* Pages of keys, where they would be too large or too many. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

static const struct sherd_request with_shards = {
    .id = 1, .kind = SHERD_LIST, .flags = SHERD_WITH_SHARD, .slot = SLOT, .epoch = EPOCH};

static void prepare_largest(uint64_t age_ms)
{
    static const uint8_t shard[SHERD_VALUE_BYTES_MAX];
    struct sherd_request r = request_of(SHERD_PREPARE, age_ms);

    r.flags = SHERD_ONE_SHOT;
    r.meta.size = sizeof(shard);
    r.shard = (struct sherd_bytes){shard, sizeof(shard)};
    serve(r);
}

static void shards_that_fit_no_message_are_left_out(void **state)
{
    struct sherd_router_reply reply = {0};
    struct sherd_request r = with_shards;

    (void)state;
    s->node.stores.main->ops->close(s->node.stores.main);
    assert_int_equal(sherd_store_memory_open(4 * SHERD_MESSAGE_BYTES_MAX, &s->node.stores.main), 0);
    s->node.stores.main->hash_seed = CLUSTER;
    for (unsigned i = 0; i < SHERD_ENTRIES_MAX; i++)
        prepare_largest(1000 - i);
    assert_int_equal(held().count, SHERD_ENTRIES_MAX);
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &reply);
    assert_int_equal(reply.count, 1);
    assert_in_range(reply.buffer.size, SHERD_ENTRIES_MAX * sizeof(struct sherd_ballot), 4096);
    sherd_router_reply_fini(&reply);
}

/* One that is made marks what it shows. */
static void a_page_that_nobody_gets_is_not_made(void **state)
{
    struct sherd_router_reply reply = {0}, full = {.buffer.size = SHERD_ANSWERS_BYTES_MAX + 1};
    struct sherd_request r = with_shards, unanswered = with_shards;

    (void)state;
    unanswered.id = 0;
    serve(request_of(SHERD_PREPARE, 0));
    sherd_requests_serve(&s->requests, &unanswered, &sherd_all_rights, false, NULL, &reply);
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &full);
    assert_false(held().entries[0].shown);
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &reply);
    assert_true(held().entries[0].shown);
    sherd_router_reply_fini(&reply);
    sherd_router_reply_fini(&full);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(shards_that_fit_no_message_are_left_out),
        TEST(a_page_that_nobody_gets_is_not_made),
    };

    return cmocka_run_group_tests_name("pages", tests, NULL, NULL);
}
