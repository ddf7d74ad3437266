#include "client/gateway/s3/store/writer.h"

#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/core/bulk.h"
#include "client/gateway/s3/store/claim.h"
#include "client/gateway/s3/store/hashers.h"

struct piece {
    struct s3_writer *writer;
    TAILQ_ENTRY(piece) link;
    uint32_t index;
    unsigned attempts;
    size_t size; /* without checks, once it is full */
    bool is_in_flight, is_stored, is_hashed;
    struct gateway_bulk_job job;
    struct sherd_op op;
    struct s3_key key;
    uint8_t blocks[];
};

struct s3_writer {
    struct s3_place place;
    struct s3_group group;
    struct s3_blob blob;
    uint64_t added;
    enum sherd_outcome failure;

    struct piece *filling;
    TAILQ_HEAD(, piece) pieces; /* full, and not yet both stored and hashed */
    unsigned count, unstored, in_flight;
    struct s3_window window;
    bool keeps_piece;

    struct s3_hashes hashes;
    struct piece *hashing;
    struct s3_hash_job jobs[S3_HASHES];
    unsigned job_count;

    struct s3_key claim_key;
    struct gateway_buffer claim_value;
    struct sherd_op claim_op;
    struct sherd_version claim_version;
    uint64_t deadline_ms, next_deadline_ms; /* the first is 0 until the claim is stored */
    unsigned claim_attempts;
    bool is_claiming;

    sherd_done_fn *done;
    void *context;
    enum s3_writer_goal goal;
    bool is_freed;
    bool keeps_claim; /* it is consumed or already due, or a piece may still arrive late */
    char key[];
};

static void advance(struct s3_writer *w);

static void fail(struct s3_writer *w, enum sherd_outcome outcome)
{
    if (w->failure == SHERD_OK) w->failure = outcome == SHERD_UNCERTAIN ? SHERD_NO_QUORUM : outcome;
}

/* ---- The claim ---- */

static void submit_claim_op(struct s3_writer *w, enum sherd_op_kind kind,
                            void (*done)(struct sherd_op *op))
{
    w->claim_op = (struct sherd_op){.kind = kind,
                                    .ns = w->place.ns,
                                    .key = s3_key_view(&w->claim_key),
                                    .done = done,
                                    .context = w};
    if (kind != SHERD_OP_GET)
        w->claim_op.value = (struct sherd_bytes){w->claim_value.data, w->claim_value.size};
    if (kind == SHERD_OP_CAS) w->claim_op.expect = w->claim_version;
    w->is_claiming = !w->claim_value.has_failed && sherd_submit(w->place.client, &w->claim_op) == 0;
    if (!w->is_claiming) fail(w, SHERD_NO_MEMORY);
}

static void on_claim_read(struct sherd_op *op)
{
    struct s3_writer *w = op->context;
    struct s3_claim claim;

    w->is_claiming = false;
    if (op->outcome != SHERD_OK) {
        fail(w, op->outcome == SHERD_NOT_FOUND ? SHERD_CONFLICT : op->outcome);
    } else if (!s3_claim_decode((struct sherd_bytes){op->result.data, op->result.size}, &claim) ||
               claim.is_taken) {
        fail(w, SHERD_CONFLICT);
    } else {
        w->claim_version = op->result.version;
        w->deadline_ms = claim.deadline_ms;
    }
    sherd_value_fini(&op->result);
    advance(w);
}

static void on_claim_written(struct sherd_op *op)
{
    struct s3_writer *w = op->context;
    enum sherd_outcome outcome = op->outcome;

    w->is_claiming = false;
    if (outcome == SHERD_OK) {
        w->claim_version = op->result.version;
        w->deadline_ms = w->next_deadline_ms;
        w->claim_attempts = 0;
    } else if (w->deadline_ms != 0 && !w->is_freed && ++w->claim_attempts < S3_PIECE_ATTEMPTS) {
        /* Either a collector has taken it, or an uncertain renewal has changed its version. */
        submit_claim_op(w, SHERD_OP_GET, on_claim_read);
    } else {
        fail(w, outcome == SHERD_NOT_FOUND ? SHERD_CONFLICT : outcome);
    }
    advance(w);
}

static void write_claim(struct s3_writer *w, uint64_t deadline_ms)
{
    struct s3_claim claim = {
        .deadline_ms = deadline_ms, .bucket = w->place.bucket, .key = w->place.key};

    w->next_deadline_ms = deadline_ms;
    w->claim_value.size = 0;
    s3_claim_encode(&claim, &w->claim_value);
    submit_claim_op(w, w->deadline_ms == 0 ? SHERD_OP_SET : SHERD_OP_CAS, on_claim_written);
}

/* ---- Pieces ---- */

static void release_if_done(struct s3_writer *w, struct piece *piece)
{
    if (!piece->is_stored || !piece->is_hashed) return;
    TAILQ_REMOVE(&w->pieces, piece, link);
    w->count--;
    free(piece);
}

static void on_set(struct sherd_op *op) { gateway_errand_return(op->context); }

/* In a bulk thread. */
static void set_piece(struct gateway_errand *errand, struct sherd_client *client)
{
    struct piece *piece = errand->context;

    if (sherd_submit(client, &piece->op) == 0) return;
    piece->op.outcome = SHERD_NO_MEMORY;
    gateway_errand_return(errand);
}

static void on_piece(struct gateway_errand *errand)
{
    struct piece *piece = errand->context;
    struct s3_writer *w = piece->writer;
    enum sherd_outcome outcome = piece->op.outcome;

    w->in_flight--;
    piece->is_in_flight = false;
    if (outcome == SHERD_UNCERTAIN) w->keeps_claim = true;
    if (outcome == SHERD_OK) {
        w->unstored--;
        piece->is_stored = true;
        release_if_done(w, piece);
    } else if (!s3_piece_may_retry(outcome, piece->attempts)) {
        fail(w, outcome);
    }
    advance(w);
}

static void submit_piece(struct s3_writer *w, struct piece *piece)
{
    piece->attempts++;
    piece->job = (struct gateway_bulk_job){
        .errand = {.done = on_piece, .context = piece},
          .run = set_piece, .ns = w->place.ns
    };
    piece->op = (struct sherd_op){
        .kind = SHERD_OP_SET,
        .ns = w->place.ns,
        .key = s3_key_piece(&piece->key, w->group, w->blob.id, piece->index),
        .value = {piece->blocks, sherd_piece_stored_size(piece->size)},
        .timeout_ms = S3_PIECE_TIMEOUT_MS,
        .done = on_set,
        .context = &piece->job.errand
    };
    piece->is_in_flight = true;
    w->in_flight++;
    gateway_bulk_send(w->place.loop, &piece->job);
}

/* A piece is sent only if it will end before the claim does, or the collector could miss it. */
static void submit_due(struct s3_writer *w)
{
    uint64_t now_ms = sherd_now_ms(w->place.client);
    bool is_all_stored = w->added == w->blob.size && w->unstored == 0 && w->deadline_ms != 0;
    struct piece *piece;

    if (w->failure != SHERD_OK || w->keeps_piece) return;
    if (!w->is_claiming && !is_all_stored &&
        now_ms + S3_CLAIM_MS >= w->deadline_ms + S3_CLAIM_RENEW_MS)
        write_claim(w, now_ms + S3_CLAIM_MS);
    if (now_ms + S3_PIECE_TIMEOUT_MS >= w->deadline_ms) return;
    TAILQ_FOREACH(piece, &w->pieces, link)
    if (!piece->is_stored && !piece->is_in_flight) submit_piece(w, piece);
}

static bool begin_piece(struct s3_writer *w)
{
    size_t size = MIN(w->blob.size - w->added, S3_PIECE_BYTES);

    w->filling = malloc(sizeof(*w->filling) + sherd_piece_stored_size(size));
    if (!w->filling) return false;
    memset(w->filling, 0, offsetof(struct piece, job));
    w->filling->writer = w;
    w->filling->index = (uint32_t)(w->added / S3_PIECE_BYTES);
    w->filling->size = size;
    return true;
}

/* Copies as much as the current block takes, and returns how much that is. */
static size_t fill_block(struct s3_writer *w, const uint8_t *bytes, size_t size)
{
    size_t at = w->added % SHERD_BLOCK_BYTES, start = w->added % S3_PIECE_BYTES - at;
    size_t block_size = MIN(w->filling->size - start, SHERD_BLOCK_BYTES);
    uint8_t *block = w->filling->blocks + sherd_piece_stored_size(start);

    size = MIN(size, block_size - at);
    memcpy(block + at, bytes, size);
    if (at + size == block_size)
        sherd_piece_seal_block(block, block_size, s3_block_place(w->blob.id, w->added));
    w->added += size;
    if (start + at + size < w->filling->size) return size;
    TAILQ_INSERT_TAIL(&w->pieces, w->filling, link);
    w->filling = NULL;
    w->count++;
    w->unstored++;
    return size;
}

/* ---- Hashing ---- */

static void on_hashed(struct gateway_errand *errand)
{
    struct s3_writer *w = errand->context;

    errand->context = NULL;
    if (--w->job_count > 0) return;
    w->hashing->is_hashed = true;
    release_if_done(w, w->hashing);
    w->hashing = NULL;
    advance(w);
}

static struct piece *first_unhashed(const struct s3_writer *w)
{
    struct piece *piece = TAILQ_FIRST(&w->pieces);

    while (piece && piece->is_hashed)
        piece = TAILQ_NEXT(piece, link);
    return piece;
}

static void hash_due(struct s3_writer *w)
{
    struct piece *piece = w->hashing ? w->hashing : first_unhashed(w);
    bool is_urgent = w->is_freed || w->added == w->blob.size || w->goal != S3_WRITER_SPACE ||
                     (piece && piece->is_stored);

    for (unsigned i = 0; piece && i < S3_HASHES; i++) {
        struct s3_hash_job *job = &w->jobs[i];

        if (w->hashing && is_urgent && job->errand.context) s3_hashers_hurry(w->place.loop, job);
        if (w->hashing || w->hashes.of[i].algorithm == S3_ALGORITHM_NONE) continue;
        *job = (struct s3_hash_job){
            .errand = {.done = on_hashed, .context = w},
            .hash = &w->hashes.of[i],
            .blocks = piece->blocks,
            .size = piece->size,
            .is_urgent = is_urgent
        };
        w->job_count++;
        s3_hashers_add(w->place.loop, job);
    }
    assert(!piece || w->job_count > 0);
    w->hashing = piece;
}

/* ---- Progress ---- */

static bool is_busy(const struct s3_writer *w)
{
    if (w->failure != SHERD_OK) return false;
    switch (w->goal) {
    case S3_WRITER_SPACE: return w->added < w->blob.size && w->count >= s3_window_size(&w->window);
    case S3_WRITER_HASHED: return w->hashing != NULL;
    default: return w->unstored > 0 || w->is_claiming;
    }
}

static void wind_up(struct s3_writer *w)
{
    if (w->hashing) hash_due(w);
    if (w->in_flight > 0 || w->is_claiming || w->hashing) return;
    if (!w->keeps_claim && w->deadline_ms != 0) {
        w->keeps_claim = true;
        write_claim(w, sherd_now_ms(w->place.client));
        if (w->is_claiming) return;
    }
    for (struct piece *piece = TAILQ_FIRST(&w->pieces), *next; piece; piece = next) {
        next = TAILQ_NEXT(piece, link);
        free(piece);
    }
    free(w->filling);
    s3_window_close(&w->window);
    gateway_buffer_fini(&w->claim_value);
    free(w);
}

static void start_due(struct s3_writer *w)
{
    submit_due(w);
    hash_due(w);
}

/* The writer may be gone when this returns. */
static void advance(struct s3_writer *w)
{
    sherd_done_fn *done = w->done;

    if (w->is_freed) {
        wind_up(w);
        return;
    }
    start_due(w);
    if (!done || is_busy(w)) return;
    w->done = NULL;
    done(w->context, w->failure);
}

struct s3_writer *s3_writer_new(const struct s3_place *place, struct s3_group group,
                                struct s3_blob blob, bool keeps_only_piece)
{
    struct s3_writer *w = calloc(1, sizeof *w + place->key.size);

    if (!w) return NULL;
    w->place = *place;
    w->place.key.data = memcpy(w->key, place->key.data, place->key.size);
    w->group = group;
    w->blob = blob;
    w->keeps_piece = keeps_only_piece && blob.size <= S3_PIECE_BYTES;
    TAILQ_INIT(&w->pieces);
    if (blob.size > (uint64_t)S3_WINDOW_MIN * S3_PIECE_BYTES) s3_window_open(&w->window);
    s3_key_claim(&w->claim_key, group, blob.id);
    submit_due(w);
    return w;
}

void s3_writer_free(struct s3_writer *w)
{
    if (!w) return;
    w->is_freed = true;
    wind_up(w);
}

struct s3_hashes *s3_writer_hashes(struct s3_writer *w) { return &w->hashes; }

enum sherd_outcome s3_writer_add(struct s3_writer *w, struct sherd_bytes bytes)
{
    assert(w->failure != SHERD_OK || bytes.size <= w->blob.size - w->added);
    for (size_t at = 0; at < bytes.size && w->failure == SHERD_OK;) {
        if (w->filling || begin_piece(w))
            at += fill_block(w, (const uint8_t *)bytes.data + at, bytes.size - at);
        else
            fail(w, SHERD_NO_MEMORY);
    }
    start_due(w);
    return w->failure;
}

bool s3_writer_must_wait(struct s3_writer *w, enum s3_writer_goal goal, sherd_done_fn *done,
                         void *context)
{
    w->goal = goal;
    if (goal == S3_WRITER_STORED) w->keeps_piece = false;
    if (goal != S3_WRITER_SPACE) start_due(w);
    if (!is_busy(w)) return false;
    if (goal == S3_WRITER_SPACE && w->unstored == w->count) s3_window_widen(&w->window);
    w->done = done;
    w->context = context;
    return true;
}

enum sherd_outcome s3_writer_outcome(const struct s3_writer *w) { return w->failure; }

struct sherd_bytes s3_writer_only_piece(const struct s3_writer *w)
{
    const struct piece *piece = w->keeps_piece ? TAILQ_FIRST(&w->pieces) : NULL;

    if (!piece) return (struct sherd_bytes){0};
    return (struct sherd_bytes){piece->blocks, sherd_piece_stored_size(piece->size)};
}

struct sherd_bytes s3_writer_claim_key(const struct s3_writer *w)
{
    return s3_key_view(&w->claim_key);
}

struct sherd_version s3_writer_claim_version(const struct s3_writer *w) { return w->claim_version; }

void s3_writer_set_published(struct s3_writer *w) { w->keeps_claim = true; }
