#include "server/service/waiting/outgoing.h"

#include <stdlib.h>
#include <sys/param.h>

enum {
    FULL_ANSWERS = 256,
    FULL_BYTES = 256 << 10,
    HELD_MAX = 1 << 14,
    HELD_BYTES_MIN = 16 << 20,
    /* Larger buffers are given back after use. Only the first few of a turn are used often; each of
       the others would stay as large as it once was. */
    SPARE_MAX = 128,
    LARGE_SPARES = 2,
    LARGE_SPARE_BYTES = 1 << 20,
    SPARE_BYTES = 8 << 10,
};

void sherd_outgoing_init(struct sherd_outgoing *o, struct sherd_replies *replies)
{
    *o = (struct sherd_outgoing){.replies = replies};
    TAILQ_INIT(&o->ready);
    TAILQ_INIT(&o->held);
    TAILQ_INIT(&o->spare);
}

static void discard(struct sherd_outgoing_reply *r)
{
    zmq_msg_close(&r->identity);
    sherd_router_reply_fini(&r->reply);
    free(r);
}

static void discard_all(struct sherd_outgoing_list *list)
{
    for (struct sherd_outgoing_reply *r = TAILQ_FIRST(list), *next; r; r = next) {
        next = TAILQ_NEXT(r, link);
        discard(r);
    }
    TAILQ_INIT(list);
}

void sherd_outgoing_fini(struct sherd_outgoing *o)
{
    discard_all(&o->ready);
    discard_all(&o->held);
    discard_all(&o->spare);
}

static void drop(struct sherd_outgoing *o, struct sherd_outgoing_reply *r)
{
    o->replies->counters->answers_dropped++;
    discard(r);
}

static void keep_spare(struct sherd_outgoing *o, struct sherd_outgoing_reply *r, size_t kept_bytes)
{
    if (o->spare_count == SPARE_MAX) {
        discard(r);
        return;
    }
    if (r->reply.buffer.capacity > kept_bytes) sherd_router_reply_fini(&r->reply);
    TAILQ_INSERT_HEAD(&o->spare, r, link);
    o->spare_count++;
}

/* Returns null if the list is empty. */
static struct sherd_outgoing_reply *take_first(struct sherd_outgoing_list *list)
{
    struct sherd_outgoing_reply *r = TAILQ_FIRST(list);

    if (!r) return nullptr;
    TAILQ_REMOVE(list, r, link);
    return r;
}

struct sherd_outgoing_reply *sherd_outgoing_lane(struct sherd_outgoing *o, enum sherd_lane lane)
{
    if (o->lanes[lane]) return o->lanes[lane];

    struct sherd_outgoing_reply *r = take_first(&o->spare);

    if (r) {
        o->spare_count--;
    } else if ((r = calloc(1, sizeof(*r))) != nullptr) {
        zmq_msg_init(&r->identity);
    } else {
        o->replies->counters->no_memory++;
        return nullptr;
    }
    r->group = 0;
    r->reply.allowance = sherd_unread_allowance(o->unread, o->sender->connection);
    if (lane == SHERD_LANE_COMMIT && o->held_bytes > o->held_bytes_max)
        r->reply.allowance = (struct sherd_router_allowance){.is_limited = true, .is_strict = true};
    if (sherd_replies_begin(o->replies, &r->reply, o->sender->session, o->sender->credit))
        return o->lanes[lane] = r;
    discard(r);
    return nullptr;
}

bool sherd_outgoing_is_full(const struct sherd_outgoing *o)
{
    for (unsigned lane = 0; lane < SHERD_LANES; lane++)
        if (o->lanes[lane] && (o->lanes[lane]->reply.count >= FULL_ANSWERS ||
                               sherd_router_reply_bytes(&o->lanes[lane]->reply) >= FULL_BYTES))
            return true;
    return false;
}

static void make_ready(struct sherd_outgoing *o, struct sherd_outgoing_reply *r)
{
    if (!sherd_unread_add(o->unread, r->connection, &r->reply)) {
        drop(o, r);
        return;
    }
    TAILQ_INSERT_TAIL(&o->ready, r, link);
    o->ready_count++;
    if (!r->is_local) o->ready_bytes += sherd_router_reply_bytes(&r->reply);
}

static void hold(struct sherd_outgoing *o, struct sherd_outgoing_reply *r)
{
    o->awaited = MAX(o->awaited, r->group);
    if (o->held_count == HELD_MAX || o->held_bytes > 2 * MAX(o->held_bytes_max, HELD_BYTES_MIN)) {
        drop(o, r);
        return;
    }
    TAILQ_INSERT_TAIL(&o->held, r, link);
    o->held_count++;
    o->held_bytes += sherd_router_reply_bytes(&r->reply);
}

static void take_held(struct sherd_outgoing *o, struct sherd_outgoing_reply *r)
{
    TAILQ_REMOVE(&o->held, r, link);
    o->held_count--;
    o->held_bytes -= sherd_router_reply_bytes(&r->reply);
}

void sherd_outgoing_end(struct sherd_outgoing *o, uint64_t durable)
{
    for (unsigned lane = 0; lane < SHERD_LANES; lane++) {
        struct sherd_outgoing_reply *r = o->lanes[lane];

        o->lanes[lane] = nullptr;
        if (!r) continue;
        if (r->reply.count == 0) {
            keep_spare(o, r, LARGE_SPARE_BYTES);
            continue;
        }
        r->socket = o->sender->socket;
        r->connection = o->sender->connection;
        r->is_local = o->sender->is_local;
        zmq_msg_copy(&r->identity, o->sender->identity);
        if (r->group <= durable)
            make_ready(o, r);
        else
            hold(o, r);
    }
    o->sender = nullptr;
}

bool sherd_outgoing_release(struct sherd_outgoing *o, uint64_t durable, size_t most)
{
    for (struct sherd_outgoing_reply *r = TAILQ_FIRST(&o->held), *next; r; r = next) {
        next = TAILQ_NEXT(r, link);
        if (r->group > durable) continue;
        if (most-- == 0) return true;
        take_held(o, r);
        make_ready(o, r);
    }
    return false;
}

void sherd_outgoing_drop(struct sherd_outgoing *o, uint64_t durable)
{
    for (struct sherd_outgoing_reply *r = TAILQ_FIRST(&o->held), *next; r; r = next) {
        next = TAILQ_NEXT(r, link);
        if (r->group <= durable) continue;
        take_held(o, r);
        drop(o, r);
    }
}

bool sherd_outgoing_send(struct sherd_outgoing *o)
{
    struct sherd_outgoing_list sent = TAILQ_HEAD_INITIALIZER(sent);
    struct sherd_outgoing_reply *r;
    size_t count = 0;

    if (o->ready_count == 0) return false;
    for (struct sherd_outgoing_reply *next = TAILQ_FIRST(&o->ready); (r = next) != nullptr;) {
        size_t bytes = r->is_local ? 0 : sherd_router_reply_bytes(&r->reply);

        next = TAILQ_NEXT(r, link);
        if (sherd_router_send(r->socket, &r->identity, &r->reply) < 0) {
            drop(o, r);
            continue;
        }
        o->replies->counters->bytes_out += bytes;
        TAILQ_INSERT_HEAD(&sent, r, link);
        count++;
    }
    TAILQ_INIT(&o->ready);
    /* The first of this turn will be used first. */
    for (struct sherd_outgoing_reply *next = TAILQ_FIRST(&sent); (r = next) != nullptr;) {
        next = TAILQ_NEXT(r, link);
        keep_spare(o, r, count-- <= LARGE_SPARES ? LARGE_SPARE_BYTES : SPARE_BYTES);
    }
    o->ready_count = o->ready_bytes = 0;
    return true;
}
