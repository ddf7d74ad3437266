#include "client/net/transport.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/net/frame.h"
#include "coord/base/assert.h"

enum {
    FIRST_FRAMES = 16,
    FIRST_BYTES = 16 << 10,
    BYTES_KEPT = 512 << 10,
    SHARED_MIN = 4 << 10, /* a smaller shard costs less to copy than its frame to share */
    SHARED_PART = 64,     /* ... and so small a part of it would keep too much */
};

/* A zmq_msg_t may only be moved by its own function. NULL: no memory, and `frames` is untouched. */
static zmq_msg_t *move_frames(zmq_msg_t *frames, size_t count, size_t capacity)
{
    zmq_msg_t *moved = malloc(capacity * sizeof(*moved));

    if (!moved) return NULL;
    for (size_t i = 0; i < count; i++) {
        zmq_msg_init(&moved[i]);
        zmq_msg_move(&moved[i], &frames[i]);
        zmq_msg_close(&frames[i]);
    }
    free(frames);
    return moved;
}

/* ---- in ---- */

void sherd_incoming_clear(struct sherd_incoming *in)
{
    for (size_t i = 0; i < in->count; i++)
        zmq_msg_close(&in->frames[i]);
    in->count = 0;
    in->bytes = 0;
}

void sherd_incoming_fini(struct sherd_incoming *in)
{
    sherd_incoming_clear(in);
    free(in->frames);
    free(in->views);
    *in = (struct sherd_incoming){0};
}

static int grow(struct sherd_incoming *in)
{
    size_t capacity = in->capacity ? in->capacity * 2 : FIRST_FRAMES;
    struct sherd_bytes *views = reallocarray(in->views, capacity, sizeof(*views));
    zmq_msg_t *frames;

    if (!views) return -ENOMEM;
    in->views = views;
    frames = move_frames(in->frames, in->count, capacity);
    if (!frames) return -ENOMEM;
    in->frames = frames;
    in->capacity = capacity;
    return 0;
}

/* Takes the rest of a message that will not be used: it has arrived as a whole. */
static void skip_rest(void *socket)
{
    bool more = true;

    while (more) {
        zmq_msg_t part;
        zmq_msg_init(&part);
        more = sherd_frame_receive(&part, socket) >= 0 && zmq_msg_more(&part);
        zmq_msg_close(&part);
    }
}

static int receive_frame(struct sherd_incoming *in, void *socket)
{
    zmq_msg_t *frame;
    int rc;

    if (in->count == SHERD_INCOMING_FRAMES_MAX) return -EBADMSG;
    rc = in->count == in->capacity ? grow(in) : 0;
    if (rc < 0) return rc;
    frame = &in->frames[in->count];
    zmq_msg_init(frame);
    if (sherd_frame_receive(frame, socket) < 0) {
        rc = -errno;
        zmq_msg_close(frame);
        return rc;
    }
    in->views[in->count] = (struct sherd_bytes){zmq_msg_data(frame), zmq_msg_size(frame)};
    in->bytes += zmq_msg_size(frame);
    in->count++;
    return 0;
}

int sherd_incoming_receive(struct sherd_incoming *in, void *socket)
{
    int rc;

    sherd_incoming_clear(in);
    do {
        rc = receive_frame(in, socket);
    } while (rc == 0 && zmq_msg_more(&in->frames[in->count - 1]));
    if (rc == 0) {
        /* An empty frame at the end is the server's receipt, and no part of the message. */
        if (in->count > 1 && in->views[in->count - 1].size == 0)
            zmq_msg_close(&in->frames[--in->count]);
        return 0;
    }
    if (rc == -EBADMSG || rc == -ENOMEM) skip_rest(socket);
    sherd_incoming_clear(in);
    return rc;
}

/* So large a frame is not inside its zmq_msg_t: a copy of that has the same bytes. */
static bool share_first(struct sherd_incoming *in, struct sherd_bytes shard, zmq_msg_t *out)
{
    uintptr_t begin = (uintptr_t)in->views[0].data, at = (uintptr_t)shard.data;

    if (at < begin || at - begin > in->views[0].size) return false;
    zmq_msg_init(out);
    return zmq_msg_copy(out, &in->frames[0]) == 0;
}

bool sherd_incoming_take(struct sherd_incoming *in, struct sherd_bytes shard, zmq_msg_t *out)
{
    for (size_t i = 1; i < in->count; i++) {
        if (in->views[i].data != shard.data || in->views[i].size != shard.size) continue;
        zmq_msg_init(out);
        zmq_msg_move(out, &in->frames[i]);
        /* Two answers of this process's own service share the bytes of one stored frame: each must
         * take its own. */
        in->views[i] = (struct sherd_bytes){NULL, 0};
        return true;
    }
    return shard.size >= SHARED_MIN && shard.size >= in->views[0].size / SHARED_PART &&
           share_first(in, shard, out);
}

int sherd_monitor_receive(void *monitor, struct sherd_monitor_event *event)
{
    zmq_msg_t frame;
    int rc = -EAGAIN;

    zmq_msg_init(&frame);
    if (sherd_frame_receive(&frame, monitor) >= 0) {
        *event = (struct sherd_monitor_event){0};
        if (zmq_msg_size(&frame) >= sizeof(event->kind) + sizeof(event->value)) {
            const uint8_t *data = zmq_msg_data(&frame);

            memcpy(&event->kind, data, sizeof(event->kind));
            memcpy(&event->value, data + sizeof(event->kind), sizeof(event->value));
        }
        if (zmq_msg_more(&frame) && sherd_frame_receive(&frame, monitor) >= 0)
            snprintf(event->address, sizeof(event->address), "%.*s", (int)zmq_msg_size(&frame),
                     (const char *)zmq_msg_data(&frame));
        rc = 0;
    }
    zmq_msg_close(&frame);
    return rc;
}

/* ---- out ---- */

void sherd_batch_clear(struct sherd_batch *b)
{
    for (size_t i = 0; i < b->frame_count; i++)
        zmq_msg_close(&b->frames[i]);
    b->frame_count = 0;
    b->frame_bytes = 0;
    b->history = (struct sherd_wire_history){0};
    b->count = 0;
    b->reads = 0;
    b->lists_shards = false;
    b->buffer.size = b->buffer.data ? SHERD_ENVELOPE_BYTES : 0;
    if (b->buffer.capacity > BYTES_KEPT) {
        free(b->buffer.data);
        b->buffer = (struct sherd_writer_buffer){0};
    }
}

void sherd_batch_fini(struct sherd_batch *b)
{
    sherd_batch_clear(b);
    free(b->frames);
    free(b->buffer.data);
    *b = (struct sherd_batch){0};
}

void sherd_batch_move(struct sherd_batch *to, struct sherd_batch *from)
{
    size_t size = from->buffer.size;
    uint8_t *fitted;

    SHERD_ASSERT(size > 0);
    fitted = realloc(from->buffer.data, size);
    *to = *from;
    if (fitted) to->buffer = (struct sherd_writer_buffer){fitted, size, size};
    *from = (struct sherd_batch){0};
}

size_t sherd_batch_bytes(const struct sherd_batch *b) { return b->buffer.size + b->frame_bytes; }

bool sherd_batch_is_full(const struct sherd_batch *b)
{
    return b->count >= SHERD_BATCH_RECORDS_MAX || b->buffer.size >= SHERD_BATCH_BYTES_MAX ||
           b->frame_bytes >= SHERD_BATCH_FRAME_BYTES_MAX || b->reads >= SHERD_BATCH_READS_MAX ||
           b->lists_shards;
}

static int reserve(struct sherd_batch *b, size_t more)
{
    size_t capacity = b->buffer.capacity ? b->buffer.capacity : FIRST_BYTES;
    uint8_t *data;

    if (b->buffer.size == 0) more += SHERD_ENVELOPE_BYTES;
    if (b->buffer.size + more > b->buffer.capacity) {
        while (capacity < b->buffer.size + more)
            capacity *= 2;
        data = realloc(b->buffer.data, capacity);
        if (!data) return -ENOMEM;
        b->buffer.data = data;
        b->buffer.capacity = capacity;
    }
    if (b->buffer.size == 0) b->buffer.size = SHERD_ENVELOPE_BYTES;
    return 0;
}

static int add_frame(struct sherd_batch *b, struct sherd_bytes shard, zmq_msg_t *frame)
{
    zmq_msg_t *place;

    if (b->frame_count == b->frame_capacity) {
        size_t capacity = b->frame_capacity ? b->frame_capacity * 2 : FIRST_FRAMES;
        zmq_msg_t *frames = move_frames(b->frames, b->frame_count, capacity);
        if (!frames) return -ENOMEM;
        b->frames = frames;
        b->frame_capacity = capacity;
    }
    place = &b->frames[b->frame_count];
    if (frame) {
        zmq_msg_init(place);
        zmq_msg_move(place, frame);
    } else {
        if (zmq_msg_init_size(place, shard.size) < 0) return -ENOMEM;
        memcpy(zmq_msg_data(place), shard.data, shard.size);
    }
    b->frame_count++;
    b->frame_bytes += shard.size;
    return 0;
}

int sherd_batch_add(struct sherd_batch *b, const struct sherd_request *r, zmq_msg_t *frame)
{
    bool framed = r->shard.data && sherd_wire_is_framed(r->shard.size);
    int rc = reserve(b, sherd_wire_request_bytes_max(r));

    if (rc == 0 && framed) rc = add_frame(b, r->shard, frame);
    if (rc < 0) return rc;
    rc = sherd_wire_put_request(&b->buffer, &b->history, r);
    SHERD_ASSERT(rc == 0);
    b->count++;
    if (r->flags & SHERD_WITH_SHARD) b->reads++;
    if (r->kind == SHERD_LIST && (r->flags & SHERD_WITH_SHARD)) b->lists_shards = true;
    return 0;
}

static void put_envelope(struct sherd_batch *b, struct sherd_envelope *e)
{
    struct sherd_writer_buffer head = {b->buffer.data, 0, SHERD_ENVELOPE_BYTES};

    e->count = b->count;
    int rc = sherd_wire_put_envelope(&head, e);
    SHERD_ASSERT(rc == 0);
}

/* Every frame but the first belongs to a message that was accepted already: it is only refused when
 * the connection broke in between. */
static int send_frames(struct sherd_batch *b, void *socket)
{
    for (size_t i = 0; i < b->frame_count; i++) {
        int flags = ZMQ_DONTWAIT | (i + 1 < b->frame_count ? ZMQ_SNDMORE : 0);
        if (sherd_frame_send(&b->frames[i], socket, flags) < 0) return -EPIPE;
    }
    return 0;
}

/* Returns false if the socket has no such connection. */
static bool send_id(const struct sherd_route *route)
{
    int rc;

    do
        rc = zmq_send(route->socket, route->id, SHERD_ROUTE_ID_BYTES, ZMQ_DONTWAIT | ZMQ_SNDMORE);
    while (rc < 0 && errno == EINTR);
    return rc >= 0;
}

int sherd_batch_send(struct sherd_batch *b, const struct sherd_route *route,
                     struct sherd_envelope *e)
{
    int flags = ZMQ_DONTWAIT | (b->frame_count ? ZMQ_SNDMORE : 0);
    zmq_msg_t first;
    int rc;

    put_envelope(b, e);
    rc = sherd_frame_make(&b->buffer, &first);
    if (rc == 0 && (!send_id(route) || sherd_frame_send(&first, route->socket, flags) < 0)) {
        zmq_msg_close(&first);
        rc = -EAGAIN;
    }
    if (rc == 0) rc = send_frames(b, route->socket);
    sherd_batch_clear(b);
    return rc;
}
