#include "client/api/chunk_writer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"

enum { DELETE_MS = 2000 }; /* for all chunks, and once more for the last one */

static void on_done(struct sherd_op *op)
{
    const struct sherd_chunk_writer *w = op->context;

    w->wake(w->context);
}

static void submit(struct sherd_chunk_writer *w, struct sherd_chunk_op *o, uint32_t index,
                   struct sherd_op request)
{
    struct sherd_chunk chunk = w->name;

    chunk.index = index;
    request.ns = w->ns;
    request.done = on_done;
    request.context = w;
    sherd_chunk_op_submit(o, w->engine, &request, &chunk);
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
    end_check(w);
}

/* ---- writing ---- */

struct sherd_bytes sherd_chunk_writer_unsent(const struct sherd_chunk_writer *w)
{
    const struct sherd_chunk_buffer *b = &w->buffers[w->sent % SHERD_CHUNKS_AHEAD];

    return (struct sherd_bytes){b->bytes, b->size};
}

/* A write is tried again only here, while somebody waits for it and therefore polls. */
static bool settle(struct sherd_chunk_writer *w, struct sherd_chunk_buffer *b)
{
    struct sherd_op *op = &b->write.op;

    if (op->internal) return false;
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

    submit(w, &b->write, w->sent,
           (struct sherd_op){.kind = SHERD_OP_SET, .value = sherd_chunk_writer_unsent(w)});
    b->size = 0;
    b->retries = 0;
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

/* ---- deleting ---- */

bool sherd_chunk_writer_delete(struct sherd_chunk_writer *w)
{
    const struct sherd_op *last = &w->deletion.op;
    uint64_t now_us = sherd_clock_now_us();

    if (w->deleting_until_us == 0) {
        sherd_chunk_writer_stop(w);
        free_buffers(w);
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
