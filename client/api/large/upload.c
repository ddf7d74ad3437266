/* upload.c - the calls of an upload. Those that wait take its steps between polls, and the others
 * from an alarm. */
#include "client/api/large/upload.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Returns true when the call has ended. */
static bool advance(struct sherd_upload *u)
{
    static bool (*const steps[])(struct sherd_upload *) = {
        [TAKING] = sherd_upload_take,
        [FLUSHING] = sherd_upload_flush,
        [RENAMING] = sherd_upload_rename,
        [CHECKING] = sherd_upload_check,
        [COMMITTING] = sherd_upload_await_commit,
        [DELETING] = sherd_upload_delete,
    };

    while (u->stage != IDLE)
        if (!steps[u->stage](u)) return false;
    return true;
}

/* ---- calls ---- */

static int begin_write(struct sherd_upload *u, struct sherd_bytes more)
{
    if (u->stage != IDLE) return -EBUSY;
    if (u->is_closed || (more.size > 0 && !more.data)) return -EINVAL;
    if (more.size > SHERD_LARGE_MAX - u->size) u->outcome = SHERD_TOO_BIG;
    if (!has_failed(u)) u->size += more.size;
    u->more = more;
    u->stage = TAKING;
    return 0;
}

static int begin_commit(struct sherd_upload *u, struct sherd_op *result)
{
    if (u->stage != IDLE) return -EBUSY;
    if (u->is_committed) return -EINVAL;
    u->is_closed = true;
    u->commit = u->write;
    u->commit_space = (struct sherd_space_wait){};
    u->result = result;
    u->stage = FLUSHING;
    return 0;
}

/* An upload counts once, with its first failure or commit. One that needed no chunks is an ordinary
 * write. Returns the outcome. */
static enum sherd_outcome count(struct sherd_upload *u, enum sherd_outcome outcome)
{
    enum sherd_usage_kind kind =
        u->size > SHERD_VALUE_MAX ? SHERD_USAGE_UPLOAD : (enum sherd_usage_kind)u->write.kind;

    if (u->is_counted) return outcome;
    u->is_counted = true;
    sherd_engine_count(u->engine, u->write.ns, kind, outcome, u->begun_us);
    sherd_engine_note_key(u->engine, u->write.ns, u->write.key);
    return outcome;
}

/* Hands over the result of a call that has ended. */
static enum sherd_outcome end_call(struct sherd_upload *u)
{
    struct sherd_op *result = u->result;

    if (!result) return has_failed(u) ? count(u, u->outcome) : SHERD_OK;
    u->result = nullptr;
    *result = u->commit;
    result->kind = u->write.kind;
    result->done = nullptr;
    result->context = nullptr;
    /* The caller has been told that an earlier commit may stand: only success says more. */
    if (u->is_uncertain && result->outcome != SHERD_OK) result->outcome = SHERD_UNCERTAIN;
    return count(u, result->outcome);
}

/* Breaks off the call under way, if there is one. The upload can then never be committed. */
static void break_off(struct sherd_upload *u)
{
    if (u->stage == COMMITTING) { /* it may have ended since the last step */
        bool is_under_way = u->commit.internal != nullptr;

        sherd_chunks_forget(u->engine, &u->commit);
        if (is_under_way) u->commit.outcome = SHERD_UNCERTAIN;
        sherd_upload_end_commit(u);
    }
    sherd_engine_cancel_alarm(u->engine, &u->alarm);
    sherd_engine_cancel_wait(u->engine, &u->wait);
    sherd_chunks_forget(u->engine, &u->probe.op);
    sherd_upload_end_renaming(u, false);
    sherd_chunk_pass_stop(&u->pass);
    u->pass.count = 0;
    if (u->writer) (void)sherd_blob_writer_must_wait(u->writer, SHERD_BLOB_QUIET);
    if (!has_failed(u)) u->outcome = SHERD_NO_MEMORY;
    u->stage = IDLE;
    u->result = nullptr;
    u->done = nullptr;
}

static void ring(void *context)
{
    struct sherd_upload *u = context;
    sherd_done_fn *done = u->done;

    if (!done || !advance(u)) return; /* a caller that waits is woken by the alarm itself */
    u->done = nullptr;
    done(u->context, end_call(u));
}

static int call_back(struct sherd_upload *u, sherd_done_fn *done, void *context)
{
    u->done = done;
    u->context = context;
    wake(u);
    return 0;
}

static int wait_for_call(struct sherd_upload *u)
{
    int rc = 0;

    while (rc >= 0 && !advance(u))
        rc = sherd_engine_poll(u->engine, -1);
    if (rc < 0) break_off(u);
    return MIN(rc, 0);
}

static bool is_write_kind(enum sherd_op_kind kind)
{
    return kind == SHERD_OP_SET || kind == SHERD_OP_CAS || kind == SHERD_OP_ADD ||
           kind == SHERD_OP_REPLACE || kind == SHERD_OP_FILL;
}

static struct sherd_bytes copy_to(uint8_t *to, struct sherd_bytes from)
{
    if (from.size > 0) memcpy(to, from.data, from.size);
    return (struct sherd_bytes){from.size > 0 ? to : nullptr, from.size};
}

int sherd_put_open(struct sherd_client *c, const struct sherd_op *write, uint32_t within_ms,
                   struct sherd_upload **out)
{
    struct sherd_upload *u = nullptr;

    if (!is_write_kind(write->kind) || !sherd_client_is_key(write->key) || write->ns > UINT16_MAX)
        return -EINVAL;
    if (write->attributes.size > SHERD_ATTRIBUTES_MAX) return -EMSGSIZE;
    if (write->attributes.size > 0 && !write->attributes.data) return -EINVAL;
    u = calloc(1, sizeof(*u) + write->key.size + write->attributes.size);
    if (!u) return -ENOMEM;
    u->client = c;
    u->engine = sherd_client_engine(c);
    u->write = (struct sherd_op){
        .kind = write->kind,
        .ns = write->ns,
        .key = copy_to(u->copies, write->key),
        .attributes = copy_to(u->copies + write->key.size, write->attributes),
        .ttl_ms = write->ttl_ms,
        .expires_ms = write->expires_ms,
    };
    if (write->kind == SHERD_OP_CAS || write->kind == SHERD_OP_FILL)
        u->write.expect = write->expect;
    u->is_counted = write->kind == SHERD_OP_FILL; /* the caller's read counts */
    u->begun_us = sherd_clock_now_us();
    u->end_us = within_ms != 0 ? u->begun_us + within_ms * UINT64_C(1000) : UINT64_MAX;
    u->name.owner = u->write.key;
    u->alarm = (struct sherd_alarm){.ring = ring, .context = u};
    *out = u;
    return 0;
}

int sherd_put_begin(struct sherd_client *c, struct sherd_bytes key, uint64_t ttl_ms,
                    uint32_t within_ms, struct sherd_upload **out)
{
    const struct sherd_op write = {.kind = SHERD_OP_SET, .key = key, .ttl_ms = ttl_ms};

    return sherd_put_open(c, &write, within_ms, out);
}

void sherd_put_expect(struct sherd_upload *u, uint64_t size)
{
    u->expected_size = MIN(size, SHERD_LARGE_MAX);
}

int sherd_put_submit(struct sherd_upload *u, struct sherd_bytes more, sherd_done_fn *done,
                     void *context)
{
    int rc = done ? begin_write(u, more) : -EINVAL;

    return rc < 0 ? rc : call_back(u, done, context);
}

/* The chunks leave now, whatever the caller does next. The start of one does not end a poll. */
static int see_off(struct sherd_upload *u)
{
    int rc = sherd_engine_poll(u->engine, 0);

    while (rc >= 0 && sherd_blob_writer_status(u->writer)->sending > 0 &&
           (sherd_engine_is_holding(u->engine) || sherd_engine_has_waiting(u->engine)))
        rc = sherd_engine_poll(u->engine, SHERD_POLL_MS);
    if (rc < 0) break_off(u);
    return MIN(rc, 0);
}

int sherd_put_write(struct sherd_upload *u, struct sherd_bytes more, enum sherd_outcome *outcome)
{
    uint64_t full_chunks = has_chunks(u) ? u->size / SHERD_PIECE_BYTES : 0;
    int rc = begin_write(u, more);

    if (rc < 0) return rc;
    rc = wait_for_call(u);
    if (rc == 0 && u->writer && !has_failed(u) && u->size / SHERD_PIECE_BYTES > full_chunks)
        rc = see_off(u);
    *outcome = end_call(u);
    return rc;
}

int sherd_put_submit_commit(struct sherd_upload *u, struct sherd_op *result, sherd_done_fn *done,
                            void *context)
{
    int rc = done && result ? begin_commit(u, result) : -EINVAL;

    return rc < 0 ? rc : call_back(u, done, context);
}

int sherd_put_commit(struct sherd_upload *u, struct sherd_op *result)
{
    int rc = sherd_engine_check_poll(u->engine);

    if (rc == 0) rc = begin_commit(u, result);
    if (rc == 0) rc = wait_for_call(u);
    if (rc == 0) end_call(u);
    return rc;
}

/* ---- ending ---- */

/* Breaks off what is under way, and leaves only the chunks to be deleted. */
static void give_up(struct sherd_upload *u)
{
    break_off(u);
    if (u->name.stamp != 0) sherd_engine_unpin(u->engine);
    u->stage = DELETING;
}

/* Nothing is under way, unless the engine was closed. */
static void free_upload(struct sherd_upload *u)
{
    sherd_upload_close_writer(u);
    free(u->pass.lanes);
    free(u->first);
    free(u);
}

static void free_abandoned(void *context)
{
    struct sherd_upload *u = context;

    sherd_client_remove_cleanup(&u->cleanup);
    free_upload(u);
}

static void on_deleted(void *context, enum sherd_outcome) { free_abandoned(context); }

void sherd_put_abandon(struct sherd_upload *u)
{
    if (!u) return;
    give_up(u);
    if (advance(u)) {
        free_upload(u);
        return;
    }
    u->cleanup = (struct sherd_client_cleanup){.run = free_abandoned, .context = u};
    sherd_client_add_cleanup(u->client, &u->cleanup);
    call_back(u, on_deleted, u);
}

void sherd_put_end(struct sherd_upload *u)
{
    if (!u || sherd_engine_check_poll(u->engine) < 0) {
        sherd_put_abandon(u);
        return;
    }
    give_up(u);
    (void)wait_for_call(u);
    free_upload(u);
}
