#include "client/gateway/s3/store/writer.h"

#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/s3/store/claim.h"
#include "client/gateway/s3/store/pieces.h"

/* Pieces that leave together share the syncs of each node, which cost more than their bytes do. */
enum { BATCH_PIECES = S3_WRITER_PIECES / 2 };

struct piece {
    struct s3_writer *writer;
    STAILQ_ENTRY(piece) link;
    uint32_t index;
    unsigned attempts;
    size_t size;
    struct sherd_op op;
    struct s3_key key;
    char data[S3_PIECE_BYTES];
};

struct s3_writer {
    struct s3_place place;
    struct s3_group group;
    uint64_t blob;
    enum sherd_outcome failure;

    struct piece *filling;
    STAILQ_HEAD(, piece) queue; /* full, and not in flight */
    uint32_t next_index;
    unsigned unstored, in_flight; /* the first counts the queue too */

    struct s3_key claim_key;
    struct gateway_buffer claim_value;
    struct sherd_op claim_op;
    struct sherd_version claim_version;
    uint64_t deadline_ms, next_deadline_ms; /* the first is 0 until the claim is stored */
    unsigned claim_attempts;
    bool is_claiming;

    sherd_done_fn *done;
    void *context;
    bool is_finishing, is_freed;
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

static void on_piece(struct sherd_op *op)
{
    struct piece *piece = op->context;
    struct s3_writer *w = piece->writer;

    w->in_flight--;
    if (op->outcome == SHERD_UNCERTAIN) w->keeps_claim = true;
    if (s3_piece_may_retry(op->outcome, piece->attempts)) {
        STAILQ_INSERT_HEAD(&w->queue, piece, link);
    } else {
        if (op->outcome != SHERD_OK) fail(w, op->outcome);
        w->unstored--;
        free(piece);
    }
    advance(w);
}

static void submit_piece(struct s3_writer *w, struct piece *piece)
{
    piece->attempts++;
    piece->op = (struct sherd_op){
        .kind = SHERD_OP_SET,
        .ns = w->place.ns,
        .key = s3_key_piece(&piece->key, w->group, w->blob, piece->index),
        .value = {piece->data, piece->size},
        .timeout_ms = S3_PIECE_TIMEOUT_MS,
        .done = on_piece,
        .context = piece
    };
    if (sherd_submit(w->place.client, &piece->op) < 0) {
        fail(w, SHERD_NO_MEMORY);
        return;
    }
    STAILQ_REMOVE_HEAD(&w->queue, link);
    w->in_flight++;
}

/* A piece is sent only if it will end before the claim does, or the collector could miss it. */
static void submit_due(struct s3_writer *w)
{
    uint64_t now_ms = sherd_now_ms(w->place.client);

    if (w->failure == SHERD_OK && !w->is_claiming &&
        now_ms + S3_CLAIM_MS >= w->deadline_ms + S3_CLAIM_RENEW_MS &&
        !(w->is_finishing && w->unstored == 0))
        write_claim(w, now_ms + S3_CLAIM_MS);
    if (!w->is_finishing && w->unstored - w->in_flight < BATCH_PIECES) return;
    while (w->failure == SHERD_OK && !STAILQ_EMPTY(&w->queue) && w->in_flight < S3_WRITER_PIECES &&
           now_ms + S3_PIECE_TIMEOUT_MS < w->deadline_ms)
        submit_piece(w, STAILQ_FIRST(&w->queue));
}

static void queue_filling(struct s3_writer *w)
{
    STAILQ_INSERT_TAIL(&w->queue, w->filling, link);
    w->filling = NULL;
    w->unstored++;
}

static bool begin_piece(struct s3_writer *w)
{
    w->filling = malloc(sizeof *w->filling);
    if (!w->filling) return false;
    memset(w->filling, 0, offsetof(struct piece, op));
    w->filling->writer = w;
    w->filling->index = w->next_index++;
    return true;
}

/* ---- Progress ---- */

static bool is_busy(const struct s3_writer *w)
{
    if (w->failure != SHERD_OK) return false;
    return w->is_finishing ? w->unstored > 0 || w->is_claiming : w->unstored >= S3_WRITER_PIECES;
}

static void wind_up(struct s3_writer *w)
{
    if (w->in_flight > 0 || w->is_claiming) return;
    if (!w->keeps_claim && w->deadline_ms != 0) {
        w->keeps_claim = true;
        write_claim(w, sherd_now_ms(w->place.client));
        if (w->is_claiming) return;
    }
    for (struct piece *piece = STAILQ_FIRST(&w->queue), *next; piece; piece = next) {
        next = STAILQ_NEXT(piece, link);
        free(piece);
    }
    free(w->filling);
    gateway_buffer_fini(&w->claim_value);
    free(w);
}

/* The writer may be gone when this returns. */
static void advance(struct s3_writer *w)
{
    sherd_done_fn *done = w->done;

    if (w->is_freed) {
        wind_up(w);
        return;
    }
    submit_due(w);
    if (!done || is_busy(w)) return;
    w->done = NULL;
    done(w->context, w->failure);
}

struct s3_writer *s3_writer_new(const struct s3_place *place, struct s3_group group, uint64_t blob)
{
    struct s3_writer *w = calloc(1, sizeof *w + place->key.size);

    if (!w) return NULL;
    w->place = *place;
    w->place.key.data = memcpy(w->key, place->key.data, place->key.size);
    w->group = group;
    w->blob = blob;
    STAILQ_INIT(&w->queue);
    s3_key_claim(&w->claim_key, group, blob);
    submit_due(w);
    return w;
}

void s3_writer_free(struct s3_writer *w)
{
    if (!w) return;
    w->is_freed = true;
    wind_up(w);
}

enum sherd_outcome s3_writer_add(struct s3_writer *w, struct sherd_bytes bytes)
{
    for (size_t at = 0; at < bytes.size && w->failure == SHERD_OK;) {
        if (!w->filling && !begin_piece(w)) {
            fail(w, SHERD_NO_MEMORY);
            break;
        }

        size_t size = MIN(bytes.size - at, S3_PIECE_BYTES - w->filling->size);
        memcpy(w->filling->data + w->filling->size, (const char *)bytes.data + at, size);
        w->filling->size += size;
        at += size;
        if (w->filling->size == S3_PIECE_BYTES) queue_filling(w);
    }
    submit_due(w);
    return w->failure;
}

bool s3_writer_must_wait(struct s3_writer *w, sherd_done_fn *done, void *context)
{
    if (!is_busy(w)) return false;
    w->done = done;
    w->context = context;
    return true;
}

enum sherd_outcome s3_writer_finish(struct s3_writer *w, sherd_done_fn *done, void *context)
{
    if (w->filling) queue_filling(w);
    w->is_finishing = true;
    submit_due(w);
    /* If all is stored already, a look at the claim gives `done` its later turn. */
    if (w->failure == SHERD_OK && !is_busy(w)) submit_claim_op(w, SHERD_OP_GET, on_claim_read);
    s3_writer_must_wait(w, done, context);
    return w->failure;
}

struct sherd_bytes s3_writer_claim_key(const struct s3_writer *w)
{
    return s3_key_view(&w->claim_key);
}

struct sherd_version s3_writer_claim_version(const struct s3_writer *w) { return w->claim_version; }

void s3_writer_set_published(struct s3_writer *w) { w->keeps_claim = true; }
