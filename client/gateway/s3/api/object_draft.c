#include "client/gateway/s3/api/object_draft.h"

#include <errno.h>
#include <sys/param.h>

bool s3_draft_init(struct s3_draft *d, struct s3_request *r, bool takes_headers)
{
    d->request = r;
    if (!s3_object_prepare_commit(r, &d->commit)) return false;
    if (takes_headers && !s3_object_take_headers(r, &d->headers)) return false;
    d->head.headers = http_view(&d->headers);
    return true;
}

void s3_draft_fini(struct s3_draft *d)
{
    s3_writer_free(d->writer);
    gateway_buffer_fini(&d->headers);
    gateway_buffer_fini(&d->bytes);
    gateway_buffer_fini(&d->manifest);
    gateway_buffer_fini(&d->encoded);
}

static bool name_blob(struct s3_draft *d)
{
    s3_manifest_add(&d->manifest, (struct s3_blob){s3_blob_random_id(), d->head.size});
    d->head.manifest = http_view(&d->manifest);
    d->head.group = s3_group_random();
    return !d->manifest.has_failed || s3_fail_outcome(d->request, SHERD_NO_MEMORY);
}

bool s3_draft_open(struct s3_draft *d, uint64_t size)
{
    struct s3_request *r = d->request;

    if (size > SHERD_LARGE_MAX)
        return s3_fail_with(r, S3_ENTITY_TOO_LARGE, "The limit for an object is 1 TiB.");
    if (!s3_request_hold(r, MIN(size, S3_WRITER_BYTES))) return false;
    d->head.size = size;
    if (size <= S3_INLINE_MAX)
        return gateway_buffer_reserve(&d->bytes, size) || s3_fail_outcome(r, SHERD_NO_MEMORY);
    if (size <= SHERD_PIECE_BYTES && !s3_request_hold(r, size))
        return false; /* the commit's copy */
    if (!name_blob(d)) return false;
    d->writer = s3_writer_new(&d->commit.place, d->head.group, s3_head_blob(&d->head, 0), true);
    return d->writer || s3_fail_outcome(r, SHERD_NO_MEMORY);
}

bool s3_draft_add(struct s3_draft *d, struct sherd_bytes bytes)
{
    gateway_buffer_add(&d->bytes, bytes.data, bytes.size);
    return !d->bytes.has_failed || s3_fail_outcome(d->request, SHERD_NO_MEMORY);
}

void s3_draft_set_digests(struct s3_draft *d, const uint8_t md5[S3_MD5_SIZE],
                          const struct s3_checksum *checksum)
{
    bool has_checksum = checksum->algorithm != S3_ALGORITHM_NONE;

    s3_object_format_etag(md5, d->etag);
    if (has_checksum) s3_checksum_format(checksum, d->checksum);
    d->head.etag = d->etag;
    d->head.checksum_name = has_checksum ? s3_algorithm_header(checksum->algorithm) : "";
    d->head.checksum = d->checksum;
}

static void on_stored(void *context, enum sherd_outcome outcome);

static void store_pieces(struct s3_draft *d)
{
    if (s3_writer_must_wait(d->writer, S3_WRITER_STORED, on_stored, d))
        s3_request_wait(d->request);
    else
        on_stored(d, s3_writer_outcome(d->writer));
}

static void on_committed(struct s3_commit *commit, enum sherd_outcome outcome)
{
    struct s3_draft *d = commit->context;

    if (commit->refusal == S3_COMMIT_CONTENDED && commit->piece.size > 0) {
        store_pieces(d); /* under a claim after all, so that further races are cheap to lose */
        return;
    }
    if (commit->source && commit->refusal == S3_COMMIT_CONSUMED_GONE) {
        d->on_source_gone(d->request);
        return;
    }
    if (outcome != SHERD_OK) {
        s3_object_fail_commit(d->request, commit, outcome);
        return;
    }
    if (d->writer) s3_writer_set_published(d->writer);
    s3_request_confirm_bucket(d->request, d->published);
}

static void on_stored(void *context, enum sherd_outcome outcome)
{
    struct s3_draft *d = context;

    if (outcome != SHERD_OK) {
        s3_fail_writer(d->request, outcome);
        return;
    }
    if (d->writer) d->commit.piece = s3_writer_only_piece(d->writer);
    if (d->commit.piece.size > 0) {
        d->commit.piece_key =
            s3_key_piece(&d->piece_key, d->head.group, s3_head_blob(&d->head, 0).id, 0);
    } else if (d->writer) {
        d->commit.consumed = s3_writer_claim_key(d->writer);
        d->commit.consumed_version = s3_writer_claim_version(d->writer);
    } else if (d->head.manifest.size == 0) { /* otherwise the head keeps the blobs that it has */
        d->head.bytes = http_view(&d->bytes);
    }
    d->head.modified_ms = sherd_now_ms(d->request->client);
    d->encoded.size = 0;
    s3_head_encode(&d->head, &d->encoded);
    d->commit.head = http_view(&d->encoded);
    d->commit.done = on_committed;
    d->commit.context = d;
    s3_request_await(d->request, d->encoded.has_failed ? -ENOMEM : s3_commit_submit(&d->commit));
}

void s3_draft_publish(struct s3_draft *d, s3_step_fn *published)
{
    d->published = published;
    if (d->writer && s3_writer_only_piece(d->writer).size == 0)
        store_pieces(d);
    else
        on_stored(d, SHERD_OK);
}
