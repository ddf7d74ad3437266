/* Messages as a client receives them: whose bytes are whose. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "client/net/frame.h"
#include "client/net/transport.h"

enum { SHARD_BYTES = 20000 };

/* A message of three frames: records, and twice the same stored shard, as a service that answers
 * two reads of one key sends it. Over inproc the two copies share their bytes. */
static void send_twice(void *socket)
{
    zmq_msg_t stored, copy;

    assert_int_equal(zmq_msg_init_size(&stored, SHARD_BYTES), 0);
    memset(zmq_msg_data(&stored), 'x', SHARD_BYTES);
    assert_int_equal(zmq_send(socket, "records", 7, ZMQ_SNDMORE), 7);
    for (int i = 0; i < 2; i++) {
        zmq_msg_init(&copy);
        zmq_msg_copy(&copy, &stored);
        assert_int_equal(zmq_msg_send(&copy, socket, i == 0 ? ZMQ_SNDMORE : 0), SHARD_BYTES);
    }
    zmq_msg_close(&stored);
}

static void frames_that_share_bytes_are_taken_once(void **state)
{
    void *context = zmq_ctx_new(), *sender = zmq_socket(context, ZMQ_PAIR);
    void *receiver = zmq_socket(context, ZMQ_PAIR);
    struct sherd_incoming in = {0};
    struct sherd_bytes shards[2];
    zmq_msg_t taken[3];

    (void)state;
    assert_int_equal(zmq_bind(receiver, "inproc://here"), 0);
    assert_int_equal(zmq_connect(sender, "inproc://here"), 0);
    send_twice(sender);
    assert_int_equal(sherd_incoming_receive(&in, receiver), 0);
    assert_int_equal(in.count, 3);
    shards[0] = in.views[1];
    shards[1] = in.views[2];
    assert_ptr_equal(shards[0].data, shards[1].data);
    for (int i = 0; i < 2; i++) {
        assert_true(sherd_incoming_take(&in, shards[i], &taken[i]));
        assert_int_equal(zmq_msg_size(&taken[i]), SHARD_BYTES);
    }
    assert_false(sherd_incoming_take(&in, shards[0], &taken[2]));
    for (int i = 0; i < 2; i++)
        zmq_msg_close(&taken[i]);
    sherd_incoming_fini(&in);
    zmq_close(sender);
    zmq_close(receiver);
    zmq_ctx_term(context);
}

/* A pair of sockets, and a message of one frame from one to the other. */
static void send_frame(void *context, struct sherd_writer_buffer *buffer, struct sherd_incoming *in)
{
    void *sender = zmq_socket(context, ZMQ_PAIR), *receiver = zmq_socket(context, ZMQ_PAIR);
    zmq_msg_t frame;

    assert_int_equal(zmq_bind(receiver, "inproc://there"), 0);
    assert_int_equal(zmq_connect(sender, "inproc://there"), 0);
    assert_int_equal(sherd_frame_make(buffer, &frame), 0);
    assert_true(sherd_frame_send(&frame, sender, 0) > 0);
    assert_int_equal(sherd_incoming_receive(in, receiver), 0);
    zmq_close(sender);
    zmq_close(receiver);
}

/* What was written last time is with its receiver; what is written now must not change it. */
static void a_buffer_that_is_given_away_is_another_one(void **state)
{
    void *context = zmq_ctx_new();
    struct sherd_writer_buffer buffer = {malloc(SHARD_BYTES * 2), SHARD_BYTES * 2, SHARD_BYTES * 2};
    struct sherd_incoming in = {0};

    (void)state;
    memset(buffer.data, 'x', buffer.size);
    send_frame(context, &buffer, &in);
    assert_int_equal(buffer.size, 0);
    assert_int_equal(buffer.capacity, SHARD_BYTES * 2);
    memset(buffer.data, 'y', buffer.capacity);
    assert_int_equal(in.views[0].size, SHARD_BYTES * 2);
    assert_int_equal(*(const char *)in.views[0].data, 'x');
    sherd_incoming_fini(&in);
    free(buffer.data);
    zmq_ctx_term(context);
}

/* A large part of a frame stays as long as who took it wants; for a small one it would keep too
 * much. */
static void a_part_of_a_frame_outlives_its_message(void **state)
{
    void *context = zmq_ctx_new();
    struct sherd_writer_buffer buffer = {malloc(1 << 19), 1 << 19, 1 << 19};
    struct sherd_incoming in = {0};
    struct sherd_bytes large, small;
    zmq_msg_t taken;

    (void)state;
    memset(buffer.data, 'x', buffer.size);
    send_frame(context, &buffer, &in);
    large = (struct sherd_bytes){(const char *)in.views[0].data + 100, SHARD_BYTES};
    small = (struct sherd_bytes){in.views[0].data, 4096};
    assert_false(sherd_incoming_take(&in, small, &taken));
    assert_true(sherd_incoming_take(&in, large, &taken));
    sherd_incoming_fini(&in);
    for (size_t i = 0; i < large.size; i++)
        assert_int_equal(((const char *)large.data)[i], 'x');
    zmq_msg_close(&taken);
    free(buffer.data);
    zmq_ctx_term(context);
}

/* Sixteen pages with a shard of 1 MiB each were more than a node answers to one message. */
static void a_message_asks_for_one_page_of_shards(void **state)
{
    struct sherd_request r = {.kind = SHERD_LIST, .shard_frame = -1};
    struct sherd_batch batch = {0};

    (void)state;
    assert_int_equal(sherd_batch_add(&batch, &r, NULL), 0);
    assert_false(sherd_batch_is_full(&batch));
    r.flags = SHERD_WITH_SHARD;
    assert_int_equal(sherd_batch_add(&batch, &r, NULL), 0);
    assert_true(sherd_batch_is_full(&batch));
    sherd_batch_clear(&batch);
    assert_false(sherd_batch_is_full(&batch));
    sherd_batch_fini(&batch);
}

static void a_message_asks_for_no_more_shards_than_are_answered(void **state)
{
    struct sherd_request r = {.kind = SHERD_READ, .flags = SHERD_WITH_SHARD, .shard_frame = -1};
    struct sherd_batch batch = {0};

    (void)state;
    while (!sherd_batch_is_full(&batch))
        assert_int_equal(sherd_batch_add(&batch, &r, NULL), 0);
    assert_true(batch.count > 1);
    assert_true(batch.count * SHERD_SHARD_SMALL_MAX <= SHERD_ANSWERS_BYTES_MAX / 2);
    assert_true(batch.count * SHERD_SHARD_SMALL_MAX < SHERD_REPLY_FULL_BYTES);
    sherd_batch_fini(&batch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frames_that_share_bytes_are_taken_once),
        cmocka_unit_test(a_buffer_that_is_given_away_is_another_one),
        cmocka_unit_test(a_part_of_a_frame_outlives_its_message),
        cmocka_unit_test(a_message_asks_for_one_page_of_shards),
        cmocka_unit_test(a_message_asks_for_no_more_shards_than_are_answered),
    };
    return cmocka_run_group_tests_name("transport", tests, NULL, NULL);
}
