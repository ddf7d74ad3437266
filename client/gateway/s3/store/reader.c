#include "client/gateway/s3/store/reader.h"

#include <sys/param.h>

static void locate(void *context, uint64_t offset, struct sherd_piece_site *out)
{
    struct s3_reader *r = context;

    while (offset < r->blob_start)
        r->blob_start -= s3_head_blob(&r->head, --r->blob_index).size;

    struct s3_blob blob = s3_head_blob(&r->head, r->blob_index);

    for (; offset - r->blob_start >= blob.size; blob = s3_head_blob(&r->head, ++r->blob_index))
        r->blob_start += blob.size;

    size_t piece_bytes = s3_blob_piece_bytes(blob.id);
    uint32_t index = (uint32_t)((offset - r->blob_start) / piece_bytes);
    uint64_t within = (uint64_t)index * piece_bytes;

    s3_piece_name(r->head.group, blob.id, index, &out->key);
    out->start = r->blob_start + within;
    out->size = MIN(piece_bytes, blob.size - within);
    out->place = blob.id + within / SHERD_BLOCK_BYTES;
    out->is_plain = s3_blob_is_plain(blob.id);
}

static void wake(void *context)
{
    const struct s3_reader *r = context;

    r->on_ready(r->context);
}

/* Two pieces are asked for at once, and so need no lease. */
bool s3_reader_open(struct s3_reader *r, const struct s3_place *place, const struct s3_head *head,
                    uint64_t first, uint64_t length)
{
    struct sherd_blob_source source = {.ns = place->ns,
                                       .locate = locate,
                                       .timeout_ms = S3_PIECE_TIMEOUT_MS,
                                       .wake = wake,
                                       .context = r};
    struct s3_key lease;

    r->head = *head;
    if (head->manifest.size == 0) {
        if (length > 0)
            r->rest = (struct sherd_bytes){(const char *)head->bytes.data + first, length};
        return true;
    }
    if (length > S3_PLAIN_PIECE_BYTES)
        source.lease_key = s3_key_claim(&lease, head->group, S3_BLOB_ALL);
    r->blobs = sherd_blob_reader_new(place->client, &source);
    if (r->blobs) sherd_blob_reader_aim(r->blobs, first, first + length);
    return r->blobs != nullptr;
}

void s3_reader_close(struct s3_reader *r)
{
    sherd_blob_reader_free(r->blobs);
    r->blobs = nullptr;
}

enum sherd_outcome s3_reader_peek(struct s3_reader *r, struct sherd_bytes *out)
{
    *out = r->rest;

    enum sherd_outcome outcome = r->blobs ? sherd_blob_reader_peek(r->blobs, out) : SHERD_OK;

    return outcome == SHERD_NOT_FOUND ? SHERD_LOST : outcome;
}

void s3_reader_skip(struct s3_reader *r, size_t size)
{
    if (r->blobs)
        sherd_blob_reader_skip(r->blobs, size);
    else
        r->rest = (struct sherd_bytes){(const char *)r->rest.data + size, r->rest.size - size};
}
