/* What the service works out in advance of the requests of a message. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "tests/unit/server/service/upkeep.h"

/* The keys of a message are hashed before the first of its requests is served. */
static void the_first_map_may_come_in_the_same_message(void **state)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);
    struct sherd_router_reply reply = {0};

    (void)state;
    r.crc = sherd_crc32c(r.shard.data, r.shard.size);
    s->node.partitions.cluster = 0;
    sherd_key_requests_locate(&s->keys, &r, 1);
    s->node.partitions.cluster = CLUSTER;
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &reply);
    sherd_router_reply_fini(&reply);
    assert_int_equal(held().count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_first_map_may_come_in_the_same_message, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests_name("expect", tests, NULL, NULL);
}
