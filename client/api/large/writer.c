/* writer.c - the writer of sherd/blob.h.
 *
 * A piece that has failed is sent again only while the owner waits, and therefore polls. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/api/large/chunks.h"
#include "client/api/large/claimant.h"
#include "client/api/large/piece_read.h"
#include "client/api/large/transfer.h"

enum piece_state : uint8_t { UNSENT, SENDING, CARRIED, FAILED, STORED };

struct piece {
    struct sherd_piece_job job;
    struct sherd_blob_writer *writer;
    TAILQ_ENTRY(piece) link;
    uint32_t index;
    unsigned attempts;
    size_t size; /* without checks */
    enum piece_state state;
    bool is_released;
    struct sherd_space_wait space;
    struct sherd_op op;
    struct sherd_piece_key key;
    uint8_t blocks[];
};

struct sherd_blob_writer {
    struct sherd_client *client;
    struct sherd_blob_plan plan; /* without the claim's bytes */
    struct sherd_blob_status status;

    struct piece *filling;
    TAILQ_HEAD(, piece) pieces; /* full, and not yet both stored and released */
    unsigned count;
    struct sherd_window window;
    struct sherd_alarm alarm; /* ends a pause before a piece is sent again */
    bool is_starting;         /* a job, whose end must not wake the owner in its own call */

    bool is_freed;
    bool keeps_claim; /* it is consumed, or a piece may still arrive late */
    struct sherd_client_cleanup cleanup;
    struct sherd_claimant claimant;
};

static void on_progress(void *context);

static bool has_failed(const struct sherd_blob_writer *w) { return w->status.outcome != SHERD_OK; }

static void fail(struct sherd_blob_writer *w, enum sherd_outcome outcome)
{
    if (!has_failed(w)) w->status.outcome = outcome == SHERD_UNCERTAIN ? SHERD_TIMEOUT : outcome;
}

/* ---- sending ---- */

static void drop_if_done(struct sherd_blob_writer *w, struct piece *piece)
{
    if (piece->state != STORED || !piece->is_released) return;
    TAILQ_REMOVE(&w->pieces, piece, link);
    w->count--;
    free(piece);
}

static void on_set(struct sherd_op *op)
{
    const struct piece *piece = op->context;

    piece->job.leave(piece->job.trip);
}

static void set_piece(struct sherd_piece_job *job, struct sherd_client *client)
{
    struct piece *piece = (struct piece *)job;

    if (sherd_engine_submit(sherd_client_engine(client), &piece->op) == 0) return;
    piece->op.outcome = SHERD_NO_MEMORY;
    job->leave(job->trip);
}

static void on_piece(struct sherd_piece_job *job)
{
    struct piece *piece = (struct piece *)job;
    struct sherd_blob_writer *w = piece->writer;
    const struct sherd_op *op = &piece->op;

    piece->state = op->outcome == SHERD_OK ? STORED : FAILED;
    w->keeps_claim |= op->outcome == SHERD_UNCERTAIN;
    if (w->is_starting) { /* it could not even be submitted */
        fail(w, op->outcome);
        return;
    }
    if (piece->state == STORED) {
        w->status.shards_missing =
            (uint8_t)MAX(w->status.shards_missing, op->shards_total - op->shards_held);
        w->status.sending--;
        drop_if_done(w, piece);
    }
    on_progress(w);
}

static void send_piece(struct sherd_blob_writer *w, struct piece *piece)
{
    bool is_unsized = w->plan.is_cached && piece->index >= w->plan.fitting;

    piece->job = (struct sherd_piece_job){.ns = w->plan.ns, .run = set_piece, .done = on_piece};
    piece->op = (struct sherd_op){
        .kind = is_unsized ? SHERD_OP_SET_UNSIZED : SHERD_OP_SET,
        .ns = w->plan.ns,
        .key = {piece->key.data, piece->key.size                     },
        .value = {piece->blocks,   sherd_piece_stored_size(piece->size)},
        .timeout_ms = w->plan.timeout_ms,
        .done = on_set,
        .context = piece
    };
    piece->state = SENDING;
    w->is_starting = true;
    if (sherd_piece_job_start(&piece->job, w->client, true)) piece->state = CARRIED;
    w->is_starting = false;
}

static void send_due(struct sherd_blob_writer *w)
{
    struct piece *piece;

    if (w->plan.is_held) return;
    sherd_claimant_renew(&w->claimant);
    if (!sherd_claimant_covers(&w->claimant, w->plan.timeout_ms)) return;
    TAILQ_FOREACH(piece, &w->pieces, link)
    if (piece->state == UNSENT && !has_failed(w)) send_piece(w, piece);
}

static void judge_failure(struct sherd_blob_writer *w, struct piece *piece)
{
    enum sherd_outcome outcome = piece->op.outcome;
    enum sherd_space_verdict verdict = SHERD_SPACE_OVER;

    if (outcome == SHERD_FULL && !w->plan.is_cached) /* there the write itself has waited */
        verdict = sherd_space_wait_judge(&piece->space);
    if (verdict == SHERD_SPACE_PAUSE)
        sherd_engine_set_alarm(sherd_client_engine(w->client), &w->alarm, piece->space.again_us);
    else if (verdict == SHERD_SPACE_AGAIN || sherd_piece_may_retry(outcome, ++piece->attempts))
        piece->state = UNSENT;
    else
        fail(w, outcome);
}

/* ---- filling ---- */

static size_t capacity_of(const struct sherd_blob_writer *w, uint32_t index)
{
    uint64_t rest = w->plan.size - (uint64_t)index * SHERD_PIECE_BYTES;

    return w->plan.size != 0 ? MIN(rest, SHERD_PIECE_BYTES) : SHERD_PIECE_BYTES;
}

static bool begin_piece(struct sherd_blob_writer *w)
{
    uint32_t index = (uint32_t)(w->status.added / SHERD_PIECE_BYTES);
    struct piece *piece = malloc(sizeof(*piece) + sherd_piece_stored_size(capacity_of(w, index)));

    if (!piece) return false;
    memset(piece, 0, offsetof(struct piece, op));
    piece->writer = w;
    piece->index = index;
    piece->is_released = !w->plan.is_inspected;
    w->plan.name(w->plan.context, index, &piece->key);
    w->filling = piece;
    return true;
}

static void seal_last_block(struct sherd_blob_writer *w)
{
    size_t start = (w->filling->size - 1) / SHERD_BLOCK_BYTES * SHERD_BLOCK_BYTES;

    sherd_piece_seal_block(w->filling->blocks + sherd_piece_stored_size(start),
                           w->filling->size - start,
                           w->plan.place + (w->status.added - 1) / SHERD_BLOCK_BYTES);
}

static void end_piece(struct sherd_blob_writer *w)
{
    if (w->filling->size % SHERD_BLOCK_BYTES != 0) seal_last_block(w);
    TAILQ_INSERT_TAIL(&w->pieces, w->filling, link);
    w->filling = nullptr;
    w->count++;
    w->status.sending++;
}

/* Copies as much as the current block takes, and returns how much that is. */
static size_t fill_block(struct sherd_blob_writer *w, const uint8_t *bytes, size_t size)
{
    struct piece *piece = w->filling;
    size_t within = piece->size % SHERD_BLOCK_BYTES;

    size = MIN(size, SHERD_BLOCK_BYTES - within);
    memcpy(piece->blocks + sherd_piece_stored_size(piece->size - within) + within, bytes, size);
    piece->size += size;
    w->status.added += size;
    if (within + size == SHERD_BLOCK_BYTES) seal_last_block(w);
    if (piece->size == capacity_of(w, piece->index)) end_piece(w);
    return size;
}

void sherd_blob_writer_add(struct sherd_blob_writer *w, struct sherd_bytes bytes)
{
    SHERD_ASSERT(has_failed(w) || w->plan.size == 0 ||
                 bytes.size <= w->plan.size - w->status.added);
    for (size_t at = 0; at < bytes.size && !has_failed(w);) {
        if (w->filling || begin_piece(w))
            at += fill_block(w, (const uint8_t *)bytes.data + at, bytes.size - at);
        else
            fail(w, SHERD_NO_MEMORY);
    }
    send_due(w);
}

/* ---- ending ---- */

/* Returns false while another thread has a piece, or the claim is being made due. */
static bool give_up(struct sherd_blob_writer *w)
{
    struct sherd_engine *engine = sherd_client_engine(w->client);
    struct piece *piece;
    bool is_quiet = true;

    fail(w, SHERD_TIMEOUT);
    sherd_engine_cancel_alarm(engine, &w->alarm);
    TAILQ_FOREACH(piece, &w->pieces, link)
    {
        is_quiet &= piece->state != CARRIED;
        if (piece->state != SENDING) continue;
        sherd_engine_forget(engine, &piece->op);
        piece->state = FAILED;
        w->keeps_claim = true;
    }
    return is_quiet && sherd_claimant_leave(&w->claimant, w->is_freed && !w->keeps_claim);
}

static void free_writer(void *context)
{
    struct sherd_blob_writer *w = context;

    sherd_client_remove_cleanup(&w->cleanup);
    for (struct piece *piece = TAILQ_FIRST(&w->pieces), *next; piece; piece = next) {
        next = TAILQ_NEXT(piece, link);
        free(piece);
    }
    free(w->filling);
    sherd_window_fini(&w->window);
    free(w);
}

void sherd_blob_writer_free(struct sherd_blob_writer *w, bool is_published)
{
    if (!w) return;
    w->is_freed = true;
    w->keeps_claim |= is_published;
    w->cleanup = (struct sherd_client_cleanup){.run = free_writer, .context = w};
    sherd_client_add_cleanup(w->client, &w->cleanup);
    on_progress(w);
}

/* ---- progress ---- */

/* The writer may be gone when this returns. */
static void on_progress(void *context)
{
    struct sherd_blob_writer *w = context;

    if (w->is_freed) {
        if (give_up(w)) free_writer(w);
        return;
    }
    if (w->status.sending > 0) send_due(w); /* otherwise the claim's version may be in use */
    w->plan.wake(w->plan.context);
}

struct sherd_blob_writer *sherd_blob_writer_new(struct sherd_client *c,
                                                const struct sherd_blob_plan *plan)
{
    struct sherd_blob_writer *w = calloc(1, sizeof(*w));

    if (!w) return nullptr;
    w->client = w->claimant.client = c;
    w->plan = *plan;
    w->plan.claim_key = w->plan.claim_owner = (struct sherd_bytes){};
    TAILQ_INIT(&w->pieces);
    w->alarm = (struct sherd_alarm){.ring = on_progress, .context = w};
    w->claimant.status = &w->status;
    w->claimant.on_done = on_progress;
    w->claimant.context = w;
    sherd_claimant_init(&w->claimant, plan);
    send_due(w);
    return w;
}

/* An owner that may stop polling must not leave a renewal behind, so that is waited for. */
static bool must_wait_for_space(struct sherd_blob_writer *w)
{
    bool is_complete = w->plan.size != 0 && w->status.added == w->plan.size;

    if (w->claimant.is_busy && w->claimant.expires) return true;
    if (is_complete || w->count < sherd_window_size(&w->window)) return false;
    if (w->status.sending == w->count) sherd_window_widen(&w->window, w->client);
    return w->count >= sherd_window_size(&w->window);
}

bool sherd_blob_writer_must_wait(struct sherd_blob_writer *w, enum sherd_blob_goal goal)
{
    struct piece *piece;

    if (goal == SHERD_BLOB_QUIET) return !give_up(w);
    if (goal == SHERD_BLOB_STORED) {
        w->plan.is_held = false;
        if (w->filling) end_piece(w);
    }
    TAILQ_FOREACH(piece, &w->pieces, link)
    if (piece->state == FAILED && !has_failed(w)) judge_failure(w, piece);
    send_due(w);
    if (has_failed(w)) return false;
    if (goal == SHERD_BLOB_SPACE) return must_wait_for_space(w);
    return w->status.sending > 0 || w->claimant.is_busy;
}

const struct sherd_blob_status *sherd_blob_writer_status(const struct sherd_blob_writer *w)
{
    return &w->status;
}

void sherd_blob_writer_extend(struct sherd_blob_writer *w, uint32_t claim_ms)
{
    sherd_claimant_extend(&w->claimant, claim_ms);
}

/* ---- inspecting ---- */

static struct piece *first_unreleased(const struct sherd_blob_writer *w)
{
    struct piece *piece = TAILQ_FIRST(&w->pieces);

    while (piece && piece->is_released)
        piece = TAILQ_NEXT(piece, link);
    return piece;
}

struct sherd_piece_view sherd_blob_writer_inspect(const struct sherd_blob_writer *w)
{
    const struct piece *piece = first_unreleased(w);

    if (!piece) return (struct sherd_piece_view){};
    return (struct sherd_piece_view){piece->blocks, piece->size, piece->state == STORED};
}

void sherd_blob_writer_release(struct sherd_blob_writer *w)
{
    struct piece *piece = first_unreleased(w);

    SHERD_ASSERT(piece);
    piece->is_released = true;
    drop_if_done(w, piece);
}

struct sherd_bytes sherd_blob_writer_held(const struct sherd_blob_writer *w)
{
    const struct piece *piece = w->plan.is_held ? TAILQ_FIRST(&w->pieces) : nullptr;

    if (!piece) return (struct sherd_bytes){};
    return (struct sherd_bytes){piece->blocks, sherd_piece_stored_size(piece->size)};
}
