/* What the service works out, and tells its store, in advance of the requests of a message. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "tests/unit/server/service/upkeep.h"

static char told[SHERD_SERVICE_GROUP + 1]; /* for each key 's' with its shards, else '-' */

static void note_expect(struct sherd_store *store, const struct sherd_store_key *keys,
                        const bool *with_shards, size_t count)
{
    (void)store;
    (void)keys;
    for (size_t i = 0; i < count; i++)
        told[i] = with_shards[i] ? 's' : '-';
    told[count] = '\0';
}

/* Of a store that must load its shards, and has loaded so many bytes for the reply. */
static const char *told_of(struct sherd_request *group, size_t count, size_t reply_bytes)
{
    const struct sherd_store_ops *ops = s->node.stores.main->ops;
    struct sherd_store_ops noting = *ops;
    const struct sherd_router_reply reply = {.checked_bytes = reply_bytes};

    noting.expect = note_expect;
    noting.has_shards_at_hand = false;
    s->node.stores.main->ops = &noting;
    sherd_key_requests_locate(&s->keys, group, count, &reply);
    s->node.stores.main->ops = ops;
    return told;
}

static void only_shards_that_will_be_answered_are_expected(void **state)
{
    enum { NO_KEY, PLAIN, WITH_SHARD, STALE, COUNT };
    struct sherd_request group[COUNT];

    (void)state;
    for (size_t i = 0; i < COUNT; i++)
        group[i] = request_of(SHERD_READ, 0);
    group[NO_KEY] = (struct sherd_request){.kind = SHERD_PING};
    group[WITH_SHARD].flags = group[STALE].flags = SHERD_WITH_SHARD;
    group[STALE].epoch--;
    assert_string_equal(told_of(group, COUNT, 0), "-s-");
    assert_string_equal(told_of(group, COUNT, SHERD_REPLY_FULL_BYTES + 1), "---");
}

/* The keys of a message are hashed before the first of its requests is served. */
static void the_first_map_may_come_in_the_same_message(void **state)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);
    struct sherd_router_reply reply = {0};

    (void)state;
    r.crc = sherd_crc32c(r.shard.data, r.shard.size);
    s->node.partitions.cluster = 0;
    sherd_key_requests_locate(&s->keys, &r, 1, &reply);
    s->node.partitions.cluster = CLUSTER;
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &reply);
    sherd_router_reply_fini(&reply);
    assert_int_equal(held().count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_shards_that_will_be_answered_are_expected, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_first_map_may_come_in_the_same_message, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests_name("expect", tests, NULL, NULL);
}
