/* upload_commit.c - the steps of an upload that make its chunks the value, or delete them. */
#include "client/api/large/upload.h"
#include "client/engine/holders.h"
#include "client/value/compute.h"
#include "coord/operation/large/upload_news.h"
#include "coord/wire/origin.h"

enum { DELETE_MS = 2000 }; /* for all chunks, and once more for the last ones */

void sherd_upload_announce_end(const struct sherd_upload *u, uint64_t stamp,
                               struct sherd_version version)
{
    const struct sherd_upload_name upload = {stamp, u->name.client, u->begun};
    uint8_t key[SHERD_KEY_BYTES_MAX], body[SHERD_UPLOAD_NAME_BYTES];

    if (!has_chunks(u)) return;

    struct sherd_request request = {.kind = SHERD_UPLOADED, .ballot = sherd_ballot_of(version)};

    request.key = (struct sherd_bytes){key, sherd_key_in((uint16_t)(u->ns - 1), u->write.key, key)};
    request.body = (struct sherd_bytes){body, sizeof(body)};
    sherd_upload_name_put(body, &upload);
    if (sherd_holders_ask(u->engine, &request, nullptr)) sherd_engine_flush(u->engine);
}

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
    uint64_t steps = 1 + (has_chunks(u) ? howmany(u->size, SHERD_VALUE_MAX) : 0);
    uint64_t most_ms = MAX(u->size / SHERD_ORIGIN_BYTES_A_MS, CLAIM_MS - CLAIM_MS / 10);
    struct sherd_ns_rules rules;

    if (!sherd_ns_rules(u->client, u->write.ns, &rules) || rules.write == SHERD_NS_WRITE_NONE)
        return timeout_ms_of(u);
    return (uint32_t)MIN(MIN(steps * timeout_ms_of(u), most_ms), left_ms_of(u));
}

static void submit_commit(struct sherd_upload *u)
{
    struct sherd_op *op = &u->commit;

    if (has_chunks(u)) {
        const struct sherd_blob_status *status = sherd_blob_writer_status(u->writer);

        op->kind = join_of(op->kind);
        op->ns = u->ns;
        op->large = u->name.stamp;
        op->number = (int64_t)u->size;
        op->internal_before_ms = status->claimed_until_ms;
        /* Nodes refuse an entry after its stamp, unless it names its uploader. */
        if (status->claimed_until_ms != u->named_until_ms) op->delta = (int64_t)u->name.client;
    } else {
        op->value = (struct sherd_bytes){u->first, u->first_size};
    }
    op->timeout_ms = commit_timeout_ms_of(u);
    op->done = on_op;
    op->context = u;
    if (sherd_engine_submit(u->engine, op) < 0) op->outcome = SHERD_BAD_ARGUMENT;
}

static void prepare_pass(struct sherd_upload *u, enum sherd_op_kind kind, uint32_t timeout_ms)
{
    u->pass = (struct sherd_chunk_pass){
        .engine = u->engine,
        .request =
            {.kind = kind, .ns = u->ns, .timeout_ms = timeout_ms, .done = on_op, .context = u},
        .name = u->name,
        .count = u->begun
    };
}

/* Chunks were acknowledged up to hours ago. A value that has lost one since must not be
 * acknowledged, nor replace one that is whole. */
static bool check_chunks(struct sherd_upload *u)
{
    sherd_blob_writer_extend(u->writer, commit_timeout_ms_of(u));
    if (!sherd_upload_reach(u, SHERD_BLOB_STORED, &u->commit.outcome)) return false;
    if (u->commit.outcome != SHERD_OK || is_over(u) || sherd_chunks_are_cached(u->client, u->ns))
        return true;
    if (!u->pass.lanes) prepare_pass(u, SHERD_OP_LOOK, timeout_ms_of(u));
    if (!sherd_chunk_pass_step(&u->pass)) return false;
    u->commit.outcome = u->pass.outcome;
    return true;
}

bool sherd_upload_check(struct sherd_upload *u)
{
    if (has_chunks(u) && !check_chunks(u)) return false;
    sherd_chunk_pass_stop(&u->pass);
    if (u->commit.outcome == SHERD_OK && is_over(u)) u->commit.outcome = SHERD_TIMEOUT;
    if (u->commit.outcome == SHERD_OK) submit_commit(u);
    u->stage = COMMITTING;
    return true;
}

void sherd_upload_end_commit(struct sherd_upload *u)
{
    struct sherd_op *op = &u->commit;

    u->stage = IDLE;
    if (op->outcome == SHERD_UNCERTAIN) {
        u->is_uncertain = true;
        u->spent_stamp = u->name.stamp;
    }
    u->is_committed = op->outcome == SHERD_OK;
    if (!u->is_committed || !has_chunks(u)) return;

    uint8_t missing = sherd_blob_writer_status(u->writer)->shards_missing;

    op->shards_held = (uint8_t)MIN(op->shards_held, op->shards_total - missing);
    sherd_upload_announce_end(u, u->name.stamp, op->result.version);
    /* The earlier commit had a lower ballot, so it cannot take effect any more. */
    if (u->spent_stamp != 0) sherd_upload_announce_end(u, u->spent_stamp, (struct sherd_version){});
}

/* In a cache the write itself has waited for evictions. */
bool sherd_upload_await_commit(struct sherd_upload *u)
{
    enum sherd_space_verdict verdict = SHERD_SPACE_OVER;

    if (u->commit.internal) return false;
    if (u->commit.outcome == SHERD_FULL && has_chunks(u) && !u->is_cached && !is_over(u))
        verdict = sherd_space_wait_judge(&u->commit_space);
    if (verdict == SHERD_SPACE_PAUSE) {
        sherd_engine_set_alarm(u->engine, &u->alarm, u->commit_space.again_us);
        return false;
    }
    if (verdict == SHERD_SPACE_AGAIN) {
        u->commit = u->write;
        u->stage = CHECKING;
    } else {
        sherd_upload_end_commit(u);
    }
    return true;
}

static bool may_stand(const struct sherd_upload *u) { return u->is_committed || is_name_spent(u); }

/* A value that was refused, or given up, never becomes whole. Its capacity is freed at once, for a
 * caller that was told FULL. The nodes delete what this does not get to. */
bool sherd_upload_delete(struct sherd_upload *u)
{
    if (u->writer && sherd_blob_writer_must_wait(u->writer, SHERD_BLOB_QUIET)) return false;
    sherd_upload_close_writer(u);
    if (!may_stand(u) && u->deleting_until_us == 0) {
        sherd_upload_announce_end(u, u->name.stamp, (struct sherd_version){});
        u->deleting_until_us = sherd_clock_now_us() + DELETE_MS * UINT64_C(1000);
        prepare_pass(u, SHERD_OP_DELETE, DELETE_MS);
    }
    if (sherd_clock_now_us() < u->deleting_until_us && !sherd_chunk_pass_step(&u->pass))
        return false;
    sherd_chunk_pass_stop(&u->pass);
    u->pass.count = 0;
    u->stage = IDLE;
    return true;
}
