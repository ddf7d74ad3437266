#include "client/api/chunk_writer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/holders.h"
#include "client/value/compute.h"
#include "coord/operation/large/upload_news.h"

enum {
    DELETE_MS = 2000, /* for all chunks, and once more for the last one */
    ROOM_US = 3000000,
    ROOM_PAUSE_US = 100000,
};

static void on_done(struct sherd_op *op)
{
    const struct sherd_chunk_writer *w = op->context;

    w->wake(w->context);
}

static void submit_as(struct sherd_chunk_writer *w, struct sherd_chunk_op *o, uint64_t stamp,
                      uint32_t index, struct sherd_op request)
{
    struct sherd_chunk chunk = w->name;

    chunk.stamp = stamp;
    chunk.index = index;
    request.ns = w->ns;
    request.done = on_done;
    request.context = w;
    sherd_chunk_op_submit(o, w->engine, &request, &chunk);
}

static void submit(struct sherd_chunk_writer *w, struct sherd_chunk_op *o, uint32_t index,
                   struct sherd_op request)
{
    submit_as(w, o, w->name.stamp, index, request);
}

/* Whether an operation on a chunk is worth another try. That is safe, because nobody else writes
 * to its key. A timeout may be due to a caller that did not poll for a while. */
static bool may_retry(const struct sherd_chunk_writer *w, enum sherd_outcome outcome, bool is_first)
{
    bool is_outage =
        outcome == SHERD_TIMEOUT || outcome == SHERD_NO_QUORUM || outcome == SHERD_NO_CLUSTER;

    if (w->outcome != SHERD_OK || sherd_clock_now_us() >= w->end_us) return false;
    return outcome == SHERD_UNCERTAIN || (is_outage && is_first);
}

static void free_buffers(struct sherd_chunk_writer *w)
{
    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++) {
        free(w->buffers[i].bytes);
        w->buffers[i].bytes = NULL;
        w->buffers[i].size = w->buffers[i].capacity = 0;
    }
}

void sherd_chunk_writer_fini(struct sherd_chunk_writer *w)
{
    free_buffers(w);
    free(w->looks);
}

static void end_check(struct sherd_chunk_writer *w)
{
    for (uint32_t i = 0; w->looks && i < w->sent; i++)
        sherd_chunks_forget(w->engine, &w->looks[i].op);
    free(w->looks);
    w->looks = NULL;
    w->is_second_check = false;
}

void sherd_chunk_writer_stop(struct sherd_chunk_writer *w)
{
    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++)
        sherd_chunks_forget(w->engine, &w->buffers[i].write.op);
    sherd_chunks_forget(w->engine, &w->single.op);
    sherd_value_fini(&w->single.op.result);
    sherd_value_fini(&w->copy);
    w->is_probing = w->is_copying = false;
    sherd_engine_cancel_alarm(w->engine, &w->alarm);
    end_check(w);
}

/* ---- writing ---- */

/* A node refuses a chunk at once if its index shows that the value can never fit. So one byte goes
 * to the key of the last chunk. It expires, in case the value turns out to be shorter. */
bool sherd_chunk_writer_probe(struct sherd_chunk_writer *w, uint64_t size, bool may_shrink)
{
    static const struct sherd_bytes byte = {"", 1};

    if (!w->is_probing)
        submit(w, &w->single, sherd_chunk_count(size) - 1,
               (struct sherd_op){.kind = SHERD_OP_SET, .value = byte, .ttl_ms = 1});
    w->is_probing = w->single.op.internal != NULL;
    if (w->is_probing) return false;
    if (w->single.op.outcome != SHERD_FULL)
        w->fitting = sherd_chunk_count(size);
    else if (!may_shrink)
        w->outcome = SHERD_FULL;
    return true;
}

/* In a cache the write itself has waited for evictions. */
bool sherd_chunk_writer_await_room(struct sherd_chunk_writer *w, enum sherd_outcome outcome,
                                   struct sherd_room_wait *room, bool *is_again)
{
    *is_again = false;
    if (outcome != SHERD_FULL || w->is_cached || w->outcome != SHERD_OK) return true;

    uint64_t now_us = sherd_clock_now_us();

    if (room->until_us == 0) room->until_us = MIN(now_us + ROOM_US, w->end_us);
    if (room->again_us == 0) {
        if (now_us + ROOM_PAUSE_US >= room->until_us) return true;
        room->again_us = now_us + ROOM_PAUSE_US;
    }
    if (now_us >= room->again_us) {
        room->again_us = 0;
        *is_again = true;
        return true;
    }
    w->alarm.ring = w->wake;
    w->alarm.context = w->context;
    sherd_engine_set_alarm(w->engine, &w->alarm, room->again_us);
    return false;
}

struct sherd_bytes sherd_chunk_writer_unsent(const struct sherd_chunk_writer *w)
{
    const struct sherd_chunk_buffer *b = &w->buffers[w->sent % SHERD_CHUNKS_AHEAD];

    return (struct sherd_bytes){b->bytes, b->size};
}

/* A write is tried again only here, while somebody waits for it and therefore polls. */
static bool settle(struct sherd_chunk_writer *w, struct sherd_chunk_buffer *b)
{
    struct sherd_op *op = &b->write.op;
    bool is_again;

    if (op->internal || !sherd_chunk_writer_await_room(w, op->outcome, &b->room, &is_again))
        return false;
    if (is_again && sherd_engine_submit(w->engine, op) == 0) return false;
    if (may_retry(w, op->outcome, b->retries == 0) && sherd_engine_submit(w->engine, op) == 0) {
        b->retries++;
        return false;
    }
    /* A chunk that is uncertain does not make the value so. */
    if (w->outcome == SHERD_OK)
        w->outcome = op->outcome == SHERD_UNCERTAIN ? SHERD_TIMEOUT : op->outcome;
    w->shards_missing = (uint8_t)MAX(w->shards_missing, op->shards_total - op->shards_held);
    return true;
}

/* The first buffer grows with the value, so that a small value takes little memory. */
static bool reserve(const struct sherd_chunk_writer *w, struct sherd_chunk_buffer *b, size_t size)
{
    size_t capacity = MIN(MAX(size, 2 * b->capacity), SHERD_VALUE_MAX);
    uint8_t *bytes;

    if (size <= b->capacity) return true;
    if (w->sent > 0) capacity = SHERD_VALUE_MAX;
    bytes = realloc(b->bytes, capacity);
    if (!bytes) return false;
    b->bytes = bytes;
    b->capacity = capacity;
    return true;
}

bool sherd_chunk_writer_fill(struct sherd_chunk_writer *w, struct sherd_bytes *more)
{
    struct sherd_chunk_buffer *b = &w->buffers[w->sent % SHERD_CHUNKS_AHEAD];
    size_t size = MIN(more->size, SHERD_VALUE_MAX - b->size);

    if (!settle(w, b)) return false;
    if (w->outcome == SHERD_OK && !reserve(w, b, b->size + size)) w->outcome = SHERD_NO_MEMORY;
    if (w->outcome != SHERD_OK) return true;
    memcpy(b->bytes + b->size, more->data, size);
    b->size += size;
    *more = (struct sherd_bytes){(const uint8_t *)more->data + size, more->size - size};
    return true;
}

void sherd_chunk_writer_send(struct sherd_chunk_writer *w)
{
    struct sherd_chunk_buffer *b = &w->buffers[w->sent % SHERD_CHUNKS_AHEAD];
    enum sherd_op_kind kind =
        w->is_cached && w->sent >= w->fitting ? SHERD_OP_SET_UNSIZED : SHERD_OP_SET;

    submit(w, &b->write, w->sent,
           (struct sherd_op){.kind = kind, .value = sherd_chunk_writer_unsent(w)});
    b->size = 0;
    b->retries = 0;
    b->room = (struct sherd_room_wait){0};
    w->sent++;
}

bool sherd_chunk_writer_is_sending(const struct sherd_chunk_writer *w)
{
    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++)
        if (w->buffers[i].write.op.internal) return true;
    return false;
}

bool sherd_chunk_writer_settle(struct sherd_chunk_writer *w)
{
    bool are_settled = true;

    for (unsigned i = 0; i < SHERD_CHUNKS_AHEAD; i++)
        if (!settle(w, &w->buffers[i])) are_settled = false;
    return are_settled || w->outcome != SHERD_OK;
}

/* ---- checking ---- */

static void look_at_all(struct sherd_chunk_writer *w, uint32_t timeout_ms)
{
    for (uint32_t i = 0; i < w->sent; i++)
        submit(w, &w->looks[i], i,
               (struct sherd_op){.kind = SHERD_OP_LOOK, .timeout_ms = timeout_ms});
}

static bool have_all_answered(const struct sherd_chunk_writer *w, enum sherd_outcome *worst)
{
    *worst = SHERD_OK;
    for (uint32_t i = 0; i < w->sent; i++) {
        const struct sherd_op *op = &w->looks[i].op;

        if (op->internal) return false;
        if (op->outcome != SHERD_OK && *worst != SHERD_LOST)
            *worst = op->outcome == SHERD_NOT_FOUND ? SHERD_LOST : op->outcome;
    }
    return true;
}

bool sherd_chunk_writer_check(struct sherd_chunk_writer *w, uint32_t timeout_ms,
                              enum sherd_outcome *outcome)
{
    enum sherd_outcome worst = SHERD_NO_MEMORY;

    if (!w->looks) {
        w->looks = calloc(w->sent, sizeof(*w->looks));
        if (w->looks) look_at_all(w, timeout_ms);
    }
    if (w->looks && !have_all_answered(w, &worst)) return false;
    if (w->looks && !w->is_second_check && may_retry(w, worst, true)) {
        w->is_second_check = true;
        look_at_all(w, timeout_ms);
        return false;
    }
    end_check(w);
    *outcome = worst;
    return true;
}

/* ---- renaming ---- */

/* This is rare, so it takes one chunk at a time. */
bool sherd_chunk_writer_rename(struct sherd_chunk_writer *w, uint64_t stamp,
                               enum sherd_outcome *outcome)
{
    struct sherd_op *op = &w->single.op;

    if (op->internal) return false;
    *outcome = w->is_copying ? op->outcome : SHERD_OK;
    if (w->is_copying && *outcome == SHERD_OK && op->kind == SHERD_OP_GET) {
        w->copy = op->result;

        const struct sherd_bytes bytes = {w->copy.data, w->copy.size};

        submit_as(w, &w->single, stamp, w->copied,
                  (struct sherd_op){.kind = SHERD_OP_SET, .value = bytes});
        return false;
    }
    if (w->is_copying && *outcome == SHERD_OK) {
        w->shards_missing = (uint8_t)MAX(w->shards_missing, op->shards_total - op->shards_held);
        w->copied++;
    }
    sherd_value_fini(&w->copy);
    w->is_copying = *outcome == SHERD_OK && w->copied < w->sent;
    if (w->is_copying) {
        submit(w, &w->single, w->copied, (struct sherd_op){.kind = SHERD_OP_GET});
        return false;
    }
    if (*outcome == SHERD_OK) {
        w->name.stamp = stamp;
        w->copied = 0;
    }
    return true;
}

/* ---- deleting ---- */

void sherd_chunk_writer_announce_end(const struct sherd_chunk_writer *w, uint64_t stamp,
                                     struct sherd_version version)
{
    const struct sherd_upload_name upload = {stamp, w->name.client, w->sent};
    uint8_t key[SHERD_KEY_BYTES_MAX], body[SHERD_UPLOAD_NAME_BYTES];

    if (w->sent == 0) return;

    struct sherd_request request = {.kind = SHERD_UPLOADED, .ballot = sherd_ballot_of(version)};

    request.key =
        (struct sherd_bytes){key, sherd_key_in((uint16_t)(w->ns - 1), w->name.owner, key)};
    request.body = (struct sherd_bytes){body, sizeof(body)};
    sherd_upload_name_put(body, &upload);
    if (sherd_holders_ask(w->engine, &request, NULL)) sherd_engine_flush(w->engine);
}

bool sherd_chunk_writer_delete(struct sherd_chunk_writer *w)
{
    const struct sherd_op *last = &w->deletion.op;
    uint64_t now_us = sherd_clock_now_us();

    if (w->deleting_until_us == 0) {
        sherd_chunk_writer_stop(w);
        free_buffers(w);
        /* The nodes delete what this does not get to, as when the client is closed at once. */
        sherd_chunk_writer_announce_end(w, w->name.stamp, (struct sherd_version){0});
        w->deleting_until_us = now_us + DELETE_MS * UINT64_C(1000);
    }
    if (last->internal) return false;
    /* After FULL it goes on, because those nodes have refused the chunk too. */
    if (last->outcome != SHERD_OK && last->outcome != SHERD_FULL) return true;
    if (w->sent == 0 || now_us >= w->deleting_until_us) return true;
    w->sent--;
    submit(w, &w->deletion, w->sent,
           (struct sherd_op){.kind = SHERD_OP_DELETE, .timeout_ms = DELETE_MS});
    return !last->internal;
}

void sherd_chunk_writer_stop_deleting(struct sherd_chunk_writer *w)
{
    sherd_chunks_forget(w->engine, &w->deletion.op);
}
