#include "client/gateway/s3/store/writer.h"

#include <stdlib.h>

#include "client/gateway/s3/store/claim.h"
#include "client/gateway/s3/store/hashers.h"

struct s3_writer {
    struct gateway_loop *loop;
    struct s3_group group;
    struct s3_blob blob;
    struct sherd_blob_writer *pieces;
    const struct sherd_blob_status *status;
    struct s3_key claim_key;

    struct s3_hashes hashes;
    struct s3_chain chain;
    struct s3_hash_job jobs[S3_HASHES];
    unsigned job_count; /* that are out, for the first piece that is not released */

    sherd_done_fn *done;
    void *context;
    enum s3_writer_goal goal;
    bool is_freed, is_published;
};

static void advance(void *context);

static void on_hashed(struct gateway_errand *errand)
{
    struct s3_writer *w = errand->context;

    errand->context = nullptr;
    if (--w->job_count > 0) return;
    s3_chain_verify(&w->chain);
    sherd_blob_writer_release(w->pieces);
    advance(w);
}

static void hash_due(struct s3_writer *w)
{
    const struct sherd_piece_view piece = sherd_blob_writer_inspect(w->pieces);
    bool is_hashing = w->job_count > 0;
    bool is_urgent = w->is_freed || w->status->added == w->blob.size ||
                     w->goal != S3_WRITER_SPACE || piece.is_stored;

    for (unsigned i = 0; piece.blocks && i < S3_HASHES; i++) {
        struct s3_hash_job *job = &w->jobs[i];

        if (is_hashing && is_urgent && job->errand.context) s3_hashers_hurry(w->loop, job);
        if (is_hashing || w->hashes.of[i].algorithm == S3_ALGORITHM_NONE) continue;
        *job = (struct s3_hash_job){
            .errand = {.done = on_hashed, .context = w},
            .hash = &w->hashes.of[i],
            .blocks = piece.blocks,
            .size = piece.size,
            .is_urgent = is_urgent
        };
        if (i == S3_HASH_PAYLOAD) job->stretch = s3_chain_take(&w->chain, piece.size);
        w->job_count++;
        s3_hashers_add(w->loop, job);
    }
    assert(!piece.blocks || w->job_count > 0);
}

static bool is_busy(struct s3_writer *w)
{
    hash_due(w);
    if (w->goal == S3_WRITER_HASHED) return w->job_count > 0 && w->status->outcome == SHERD_OK;
    return sherd_blob_writer_must_wait(w->pieces, w->goal == S3_WRITER_SPACE ? SHERD_BLOB_SPACE
                                                                             : SHERD_BLOB_STORED);
}

/* The writer may be gone when this returns. */
static void advance(void *context)
{
    struct s3_writer *w = context;
    sherd_done_fn *done = w->done;

    if (w->is_freed && w->job_count == 0) {
        sherd_blob_writer_free(w->pieces, w->is_published);
        s3_chain_fini(&w->chain);
        free(w);
    } else if (!done) {
        hash_due(w);
    } else if (!is_busy(w)) {
        w->done = nullptr;
        done(w->context, w->status->outcome);
    }
}

static void name_piece(void *context, uint32_t index, struct sherd_piece_key *out)
{
    const struct s3_writer *w = context;

    s3_piece_name(w->group, w->blob.id, index, out);
}

struct s3_writer *s3_writer_new(const struct s3_place *place, struct s3_group group,
                                struct s3_blob blob, bool keeps_only_piece)
{
    struct s3_writer *w = calloc(1, sizeof *w);
    struct s3_key head;

    if (!w) return nullptr;
    w->loop = place->loop;
    w->group = group;
    w->blob = blob;
    s3_key_head(&head, place->bucket, place->key);

    const struct sherd_blob_plan plan = {
        .ns = place->ns,
        .size = blob.size,
        .place = blob.id,
        .name = name_piece,
        .timeout_ms = S3_PIECE_TIMEOUT_MS,
        .claim_key = s3_key_claim(&w->claim_key, group, blob.id),
        .claim_owner = {head.data + 1, head.size - 1},
        .claim_ms = S3_CLAIM_MS,
        .is_held = keeps_only_piece && blob.size <= SHERD_PIECE_BYTES,
        .is_inspected = true,
        .wake = advance,
        .context = w
    };

    w->pieces = sherd_blob_writer_new(place->client, &plan);
    if (!w->pieces) {
        free(w);
        return nullptr;
    }
    w->status = sherd_blob_writer_status(w->pieces);
    return w;
}

void s3_writer_free(struct s3_writer *w)
{
    if (!w) return;
    w->is_freed = true;
    w->done = nullptr;
    advance(w);
}

struct s3_hashes *s3_writer_hashes(struct s3_writer *w) { return &w->hashes; }

struct s3_chain *s3_writer_chain(struct s3_writer *w) { return &w->chain; }

enum sherd_outcome s3_writer_add(struct s3_writer *w, struct sherd_bytes bytes)
{
    sherd_blob_writer_add(w->pieces, bytes);
    hash_due(w);
    return w->status->outcome;
}

bool s3_writer_must_wait(struct s3_writer *w, enum s3_writer_goal goal, sherd_done_fn *done,
                         void *context)
{
    w->goal = goal;
    if (!is_busy(w)) return false;
    w->done = done;
    w->context = context;
    return true;
}

enum sherd_outcome s3_writer_outcome(const struct s3_writer *w) { return w->status->outcome; }

struct sherd_bytes s3_writer_only_piece(const struct s3_writer *w)
{
    return sherd_blob_writer_held(w->pieces);
}

struct sherd_bytes s3_writer_claim_key(const struct s3_writer *w)
{
    return s3_key_view(&w->claim_key);
}

struct sherd_version s3_writer_claim_version(const struct s3_writer *w)
{
    return w->status->claim_version;
}

void s3_writer_set_published(struct s3_writer *w) { w->is_published = true; }
