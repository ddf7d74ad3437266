/* upload.c - a value of any size: in chunks, a few on the way at a time, visible at once.
 *
 * A call sets the upload's stage, and advance() takes it as far as it can go without waiting. The
 * calls that wait run advance() between polls, and the others from an alarm. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/api/chunk_writer.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"

enum stage {
    IDLE,       /* no call is under way */
    TAKING,     /* the caller's bytes are copied into chunks */
    FLUSHING,   /* the last chunks are sent */
    RENAMING,   /* the chunks are copied, for a commit after one that was UNCERTAIN */
    CHECKING,   /* whether the chunks are still there */
    COMMITTING, /* the write under the caller's key */
    DELETING,   /* the chunks of an upload that has failed or was given up */
};

struct sherd_upload {
    struct sherd_client *client;
    struct sherd_engine *engine;
    struct sherd_op write; /* as the caller described it */
    uint64_t size;
    uint64_t expected_size;           /* 0 if it is not known */
    struct sherd_chunk_writer chunks; /* once they have a stamp, the engine is pinned */

    bool is_closed;    /* a commit was tried: nothing is added any more */
    bool is_uncertain; /* a commit ended UNCERTAIN: the value may stand */
    bool is_committed;
    /* A name is committed at most once, because nodes free its chunks when the value is replaced.
     */
    uint64_t spent_stamp; /* of the last commit that ended UNCERTAIN, or 0 */
    uint64_t next_stamp;  /* that the chunks are being copied to, or 0 */
    bool is_counted;
    uint64_t begun_us;

    struct sherd_wait wait; /* for the map, or for the pin */
    bool is_waiting;
    bool has_new_map; /* it was waited for since the last chunk was sent */

    /* The call under way. */
    enum stage stage;
    struct sherd_bytes more;
    struct sherd_op commit;
    struct sherd_room_wait commit_room;
    struct sherd_op *result; /* NULL unless it is a commit */
    sherd_done_fn *done;     /* NULL if the caller waits */
    void *context;
    struct sherd_alarm alarm;

    struct sherd_client_cleanup cleanup; /* of an abandoned one */
    uint8_t copies[];                    /* of the key and the attributes */
};

/* ---- the steps; each returns false if it has to wait ---- */

static void wake(void *context)
{
    struct sherd_upload *u = context;

    if (u->done) sherd_engine_set_alarm(u->engine, &u->alarm, 0);
}

static bool has_failed(const struct sherd_upload *u) { return u->chunks.outcome != SHERD_OK; }

static bool is_over(const struct sherd_upload *u)
{
    return sherd_clock_now_us() >= u->chunks.end_us;
}

static uint32_t timeout_ms_of(const struct sherd_upload *u)
{
    uint32_t left_ms = sherd_clock_ms_until(u->chunks.end_us);

    return MIN(MAX(left_ms, 1), sherd_client_timeout_ms(u->client));
}

static void on_map(void *context)
{
    struct sherd_upload *u = context;

    u->is_waiting = false;
    u->has_new_map = true;
    wake(u);
}

static uint64_t next_stamp_of(const struct sherd_upload *u)
{
    /* Later than its end by each node's clock, which may be ahead of the cluster's time. */
    uint64_t ms = sherd_clock_ms_until(u->chunks.end_us) + (uint64_t)SHERD_CLOCK_AHEAD_MAX_MS;

    return sherd_engine_clock_in(u->engine, ms) | sherd_client_next_upload(u->client);
}

/* Only a value with chunks needs the cluster's time, and a number: small ones would use all numbers
 * up in seconds. The pin makes the chunks' keys and the version name one client. */
static void on_pinned(void *context)
{
    struct sherd_upload *u = context;

    u->chunks.name.stamp = next_stamp_of(u);
    u->chunks.name.client = sherd_engine_client(u->engine);
    on_map(u);
}

static bool is_too_big(const struct sherd_upload *u)
{
    const struct sherd_namespace *ns = sherd_chunks_namespace(u->client, u->chunks.ns);
    uint32_t value_max = ns ? sherd_maps_value_max(ns) : 0;

    return value_max != 0 && MAX(u->size, u->expected_size) > value_max;
}

/* Fixes the namespace by its number, because one of that name that is made anew is another one.
 * Ends an upload whose commit would be refused, because until then its chunks take capacity. */
static enum sherd_outcome check_limits(struct sherd_upload *u)
{
    struct sherd_ns_rules rules;

    if (u->chunks.ns == 0) {
        enum sherd_outcome outcome = sherd_engine_map_outcome(u->engine);

        if (outcome != SHERD_OK) return outcome;
        if (!sherd_ns_rules(u->client, u->write.ns, &rules)) return SHERD_NO_NAMESPACE;
        u->chunks.ns = rules.number;
        u->chunks.is_cached = sherd_chunks_are_cached(u->client, rules.number);
    }
    if (is_too_big(u)) return SHERD_TOO_BIG;
    return is_over(u) ? SHERD_TIMEOUT : SHERD_OK;
}

/* A cache must not evict anything for a value that cannot fit. */
static bool probe(struct sherd_upload *u)
{
    uint64_t size = MAX(u->size, u->expected_size);

    if (u->chunks.sent > 0 || !u->chunks.is_cached) return true;

    const struct sherd_namespace *ns = sherd_chunks_namespace(u->client, u->chunks.ns);
    return sherd_chunk_writer_probe(&u->chunks, size, ns && ns->compress);
}

static bool send_chunk(struct sherd_upload *u)
{
    if (u->is_waiting) return false;
    /* A limit may be that of a map from before a pause of the caller's. */
    if (!u->has_new_map && (u->chunks.ns == 0 || is_too_big(u))) {
        u->is_waiting = true;
        sherd_engine_await_map(u->engine, &u->wait, sherd_client_timeout_ms(u->client), on_map, u);
        return false;
    }
    u->chunks.outcome = check_limits(u);
    if (has_failed(u)) return true;
    if (u->chunks.name.stamp == 0) {
        u->is_waiting = true;
        sherd_engine_await_pin(u->engine, &u->wait, u->chunks.end_us, on_pinned, u);
        return false;
    }
    if (!probe(u)) return false;
    if (has_failed(u)) return true;
    sherd_chunk_writer_send(&u->chunks);
    u->has_new_map = false;
    return true;
}

/* A full chunk is sent only when more follows, so a value that fits into one has no chunks. */
static bool take(struct sherd_upload *u)
{
    while (u->more.size > 0 && !has_failed(u)) {
        bool is_full = sherd_chunk_writer_unsent(&u->chunks).size == SHERD_VALUE_MAX;

        if (is_full ? !send_chunk(u) : !sherd_chunk_writer_fill(&u->chunks, &u->more)) return false;
    }
    u->stage = has_failed(u) ? DELETING : IDLE;
    return true;
}

static bool flush(struct sherd_upload *u)
{
    if (u->chunks.sent > 0 && !has_failed(u)) {
        if (sherd_chunk_writer_unsent(&u->chunks).size > 0 && !send_chunk(u)) return false;
        if (!sherd_chunk_writer_settle(&u->chunks)) return false;
    }
    u->commit.outcome = u->chunks.outcome;
    u->stage = has_failed(u) ? DELETING : RENAMING;
    return true;
}

static bool is_name_spent(const struct sherd_upload *u)
{
    return u->spent_stamp != 0 && u->spent_stamp == u->chunks.name.stamp;
}

/* If the earlier commit took effect and its value was replaced, the chunks may be gone. This commit
 * then fails, which the caller sees as UNCERTAIN. */
static bool rename_chunks(struct sherd_upload *u)
{
    if (is_name_spent(u) && !is_over(u)) {
        if (u->next_stamp == 0) u->next_stamp = next_stamp_of(u);
        if (!sherd_chunk_writer_rename(&u->chunks, u->next_stamp, &u->commit.outcome)) return false;
        if (u->commit.outcome == SHERD_OK) u->next_stamp = 0;
    }
    sherd_chunk_writer_stop(&u->chunks);
    u->stage = u->commit.outcome == SHERD_OK ? CHECKING : IDLE;
    return true;
}

static void on_commit(struct sherd_op *op) { wake(op->context); }

/* ADD is a CAS that expects no version. */
static enum sherd_op_kind join_of(enum sherd_op_kind kind)
{
    if (kind == SHERD_OP_SET) return SHERD_OP_JOIN;
    if (kind == SHERD_OP_FILL) return SHERD_OP_JOIN_FILL;
    return kind == SHERD_OP_REPLACE ? SHERD_OP_JOIN_REPLACE : SHERD_OP_JOIN_CAS;
}

/* The agent copies the whole value to the origin before it answers. */
static uint32_t commit_timeout_ms_of(const struct sherd_upload *u)
{
    struct sherd_ns_rules rules;
    uint64_t steps = 1;

    if (sherd_ns_rules(u->client, u->write.ns, &rules) && rules.write != SHERD_NS_WRITE_NONE)
        steps += u->chunks.sent;
    return (uint32_t)MIN(steps * timeout_ms_of(u), MAX(sherd_clock_ms_until(u->chunks.end_us), 1));
}

static void submit_commit(struct sherd_upload *u)
{
    struct sherd_op *op = &u->commit;

    if (u->chunks.sent == 0) {
        op->value = sherd_chunk_writer_unsent(&u->chunks);
    } else {
        op->kind = join_of(op->kind);
        op->ns = u->chunks.ns;
        op->large = u->chunks.name.stamp;
        op->number = (int64_t)u->size;
    }
    op->timeout_ms = commit_timeout_ms_of(u);
    op->done = on_commit;
    op->context = u;
    if (sherd_engine_submit(u->engine, op) < 0) op->outcome = SHERD_BAD_ARGUMENT;
}

/* Chunks were acknowledged up to minutes ago. A value that has lost one since must not be
 * acknowledged, nor replace one that is whole. */
static bool check(struct sherd_upload *u)
{
    bool must_check =
        u->chunks.sent > 0 && !is_over(u) && !sherd_chunks_are_cached(u->client, u->chunks.ns);

    if (must_check && !sherd_chunk_writer_check(&u->chunks, timeout_ms_of(u), &u->commit.outcome))
        return false;
    sherd_chunk_writer_stop(&u->chunks); /* the time may have run out during the check */
    if (u->commit.outcome == SHERD_OK && is_over(u)) u->commit.outcome = SHERD_TIMEOUT;
    if (u->commit.outcome == SHERD_OK) submit_commit(u);
    u->stage = COMMITTING;
    return true;
}

static void end_commit(struct sherd_upload *u)
{
    struct sherd_op *op = &u->commit;

    u->stage = IDLE;
    if (op->outcome == SHERD_UNCERTAIN) {
        u->is_uncertain = true;
        u->spent_stamp = u->chunks.name.stamp;
    }
    u->is_committed = op->outcome == SHERD_OK;
    if (!u->is_committed) return;
    op->shards_held = (uint8_t)MIN(op->shards_held, op->shards_total - u->chunks.shards_missing);
    sherd_chunk_writer_announce_end(&u->chunks, u->chunks.name.stamp, op->result.version);
    /* The earlier commit had a lower ballot, so it cannot take effect any more. */
    if (u->spent_stamp != 0)
        sherd_chunk_writer_announce_end(&u->chunks, u->spent_stamp, (struct sherd_version){0});
}

static bool await_commit(struct sherd_upload *u)
{
    bool is_again = false;

    if (u->commit.internal) return false;
    if (u->chunks.sent > 0 &&
        !sherd_chunk_writer_await_room(&u->chunks, u->commit.outcome, &u->commit_room, &is_again))
        return false;
    if (is_again) {
        u->commit = u->write;
        u->stage = CHECKING;
    } else {
        end_commit(u);
    }
    return true;
}

static bool may_stand(const struct sherd_upload *u) { return u->is_committed || is_name_spent(u); }

/* A value that was refused, or given up, never becomes whole. Its capacity is freed at once, for a
 * caller that was told FULL. */
static bool delete_chunks(struct sherd_upload *u)
{
    if (!may_stand(u) && !sherd_chunk_writer_delete(&u->chunks)) return false;
    u->stage = IDLE;
    return true;
}

/* Returns true when the call has ended. */
static bool advance(struct sherd_upload *u)
{
    static bool (*const steps[])(struct sherd_upload *) = {
        [TAKING] = take,    [FLUSHING] = flush,          [RENAMING] = rename_chunks,
        [CHECKING] = check, [COMMITTING] = await_commit, [DELETING] = delete_chunks,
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
    if (more.size > SHERD_LARGE_MAX - u->size) u->chunks.outcome = SHERD_TOO_BIG;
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
    u->commit_room = (struct sherd_room_wait){0};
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

    if (!result) return has_failed(u) ? count(u, u->chunks.outcome) : SHERD_OK;
    u->result = NULL;
    *result = u->commit;
    result->kind = u->write.kind;
    result->done = NULL;
    result->context = NULL;
    /* The caller has been told that an earlier commit may stand: only success says more. */
    if (u->is_uncertain && result->outcome != SHERD_OK) result->outcome = SHERD_UNCERTAIN;
    return count(u, result->outcome);
}

/* Breaks off the call under way, if there is one. The upload can then never be committed. */
static void break_off(struct sherd_upload *u)
{
    if (u->stage == COMMITTING) { /* it may have ended since the last step */
        bool is_under_way = u->commit.internal != NULL;

        sherd_chunks_forget(u->engine, &u->commit);
        if (is_under_way) u->commit.outcome = SHERD_UNCERTAIN;
        end_commit(u);
    }
    sherd_engine_cancel_alarm(u->engine, &u->alarm);
    sherd_engine_cancel_wait(u->engine, &u->wait);
    sherd_chunk_writer_stop(&u->chunks);
    if (!has_failed(u)) u->chunks.outcome = SHERD_NO_MEMORY;
    u->stage = IDLE;
    u->result = NULL;
    u->done = NULL;
}

static void ring(void *context)
{
    struct sherd_upload *u = context;
    sherd_done_fn *done = u->done;

    if (!advance(u)) return;
    u->done = NULL;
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
    return (struct sherd_bytes){from.size > 0 ? to : NULL, from.size};
}

int sherd_put_open(struct sherd_client *c, const struct sherd_op *write, uint32_t within_ms,
                   struct sherd_upload **out)
{
    struct sherd_upload *u = NULL;

    if (!is_write_kind(write->kind) || !sherd_client_is_key(write->key) || write->ns > UINT16_MAX)
        return -EINVAL;
    if (write->attributes.size > SHERD_ATTRIBUTES_MAX) return -EMSGSIZE;
    if (write->attributes.size > 0 && !write->attributes.data) return -EINVAL;
    u = calloc(1, sizeof(*u) + write->key.size + write->attributes.size);
    if (!u) return -ENOMEM;
    if (within_ms == 0 || within_ms > SHERD_WITHIN_MS_MAX) within_ms = SHERD_WITHIN_MS_MAX;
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
    u->chunks.engine = u->engine;
    u->chunks.wake = wake;
    u->chunks.context = u;
    u->begun_us = sherd_clock_now_us();
    u->chunks.end_us = u->begun_us + within_ms * UINT64_C(1000);
    u->chunks.name.owner = u->write.key;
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

    while (rc >= 0 && sherd_chunk_writer_is_sending(&u->chunks) &&
           (sherd_engine_is_holding(u->engine) || sherd_engine_has_waiting(u->engine)))
        rc = sherd_engine_poll(u->engine, SHERD_POLL_MS);
    if (rc < 0) break_off(u);
    return MIN(rc, 0);
}

int sherd_put_write(struct sherd_upload *u, struct sherd_bytes more, enum sherd_outcome *outcome)
{
    uint32_t sent = u->chunks.sent;
    int rc = begin_write(u, more);

    if (rc < 0) return rc;
    rc = wait_for_call(u);
    if (rc == 0 && u->chunks.sent > sent && !has_failed(u)) rc = see_off(u);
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
    if (u->next_stamp != 0) /* a copy that was not completed */
        sherd_chunk_writer_announce_end(&u->chunks, u->next_stamp, (struct sherd_version){0});
    if (u->chunks.name.stamp != 0) sherd_engine_unpin(u->engine);
    u->stage = DELETING;
}

static void free_upload(struct sherd_upload *u)
{
    sherd_chunk_writer_fini(&u->chunks);
    free(u);
}

static void free_abandoned(void *context)
{
    struct sherd_upload *u = context;

    sherd_client_remove_cleanup(&u->cleanup);
    free_upload(u);
}

static void on_deleted(void *context, enum sherd_outcome outcome)
{
    (void)outcome;
    free_abandoned(context);
}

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
    if (wait_for_call(u) < 0) sherd_chunk_writer_stop_deleting(&u->chunks);
    free_upload(u);
}
