/* A reply leaves only when the changes that it tells of are durable. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "server/service/waiting/outgoing.h"

static struct sherd_partitions partitions;
static struct sherd_local_clock local_clock;
static struct sherd_counters counters;
static struct sherd_replies replies = {&partitions, &local_clock, &counters, nullptr};
static struct sherd_outgoing outgoing;

static int set_up(void **)
{
    counters = (struct sherd_counters){};
    sherd_outgoing_init(&outgoing, &replies);
    outgoing.unread = sherd_unread_new(8 << 20);
    return outgoing.unread ? 0 : -1;
}

static int tear_down(void **)
{
    sherd_outgoing_fini(&outgoing);
    sherd_unread_free(outgoing.unread);
    return 0;
}

/* Answers one message with a request for each lane, which depends on that lane's group. */
static void answer(const uint64_t groups[SHERD_LANES], uint64_t durable)
{
    zmq_msg_t identity;
    const struct sherd_caller sender = {.identity = &identity, .connection = -1};
    const struct sherd_request request = {.kind = SHERD_READ, .id = 1};

    zmq_msg_init(&identity);
    sherd_outgoing_begin(&outgoing, &sender);
    for (uint8_t lane = 0; lane < SHERD_LANES; lane++) {
        struct sherd_outgoing_reply *r = sherd_outgoing_lane(&outgoing, lane);

        assert_non_null(r);
        r->group = groups[lane];
        sherd_replies_add_small(&replies, &request, SHERD_NACK, SHERD_REASON_FULL, &r->reply);
    }
    sherd_outgoing_end(&outgoing, durable);
    zmq_msg_close(&identity);
}

static void each_reply_waits_for_its_own_group(void **)
{
    answer((const uint64_t[]){0, 5, 6}, 4);
    assert_int_equal(outgoing.ready_count, 1);
    assert_int_equal(outgoing.awaited, 6);
    for (uint64_t durable = 4; durable <= 6; durable++) {
        assert_false(sherd_outgoing_release(&outgoing, durable, SIZE_MAX));
        assert_int_equal(outgoing.ready_count, durable - 3);
    }
}

static void a_reply_is_dropped_with_its_group(void **)
{
    answer((const uint64_t[]){0, 5, 6}, 4);
    sherd_outgoing_drop(&outgoing, 5);
    assert_false(sherd_outgoing_release(&outgoing, 6, SIZE_MAX));
    assert_int_equal(outgoing.ready_count, 2);
    assert_int_equal(counters.answers_dropped, 1);
}

int main()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_reply_waits_for_its_own_group, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_reply_is_dropped_with_its_group, set_up, tear_down),
    };

    return cmocka_run_group_tests_name("outgoing", tests, nullptr, nullptr);
}
