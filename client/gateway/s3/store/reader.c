#include "client/gateway/s3/store/reader.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/gateway/core/bulk.h"
#include "client/gateway/s3/store/claim.h"

enum { SMALL_BYTES = 128 << 10 }; /* so much of a piece is not worth the way to another thread */

struct slot {
    struct s3_reader *reader;
    struct gateway_bulk_job job;
    struct sherd_piece_read read;
    struct s3_key key;
    size_t span, at; /* the next bytes are in this span of the read, from here on */
    unsigned attempts;
    bool is_in_flight;
};

struct s3_reader {
    struct s3_place place; /* without its key */
    struct s3_head head;
    void (*on_ready)(void *context);
    void *context;
    bool is_awaited, is_freed;
    unsigned pending; /* operations in flight */

    size_t blob_index; /* where the next piece to ask for lies */
    uint64_t offset;   /* in that blob, or in the bytes of an inline object */
    uint64_t unasked;
    size_t first_slot, slot_count, ring_size;
    struct s3_window window;

    uint64_t renewed_ms;
    bool is_renewing;
    struct sherd_op claim_op;
    struct s3_key claim_key;
    struct gateway_buffer claim_value;

    struct slot slots[]; /* a ring; none for an inline object */
};

static bool is_inline(const struct s3_reader *r) { return r->head.manifest.size == 0; }

static void wind_up(struct s3_reader *r)
{
    if (r->pending > 0) return;
    for (size_t i = 0; i < r->ring_size; i++)
        sherd_piece_read_fini(&r->slots[i].read);
    s3_window_close(&r->window);
    gateway_buffer_fini(&r->claim_value);
    free(r);
}

/* ---- Keeping a replaced object ---- */

static void on_renewed(struct sherd_op *op)
{
    struct s3_reader *r = op->context;

    r->pending--;
    r->is_renewing = false;
    if (r->is_freed) wind_up(r);
}

/* A renewal that fails is not repeated: the next one is early enough, or another reader has won. */
static void on_claim_read(struct sherd_op *op)
{
    struct s3_reader *r = op->context;
    struct sherd_value found = op->result;
    struct s3_claim claim;

    if (op->outcome == SHERD_OK && !r->is_freed &&
        s3_claim_decode((struct sherd_bytes){found.data, found.size}, &claim) && !claim.is_taken) {
        claim.deadline_ms = sherd_now_ms(r->place.client) + S3_CLAIM_MS;
        r->claim_value.size = 0;
        s3_claim_encode(&claim, &r->claim_value);
        *op = (struct sherd_op){
            .kind = SHERD_OP_CAS,
            .ns = r->place.ns,
            .key = s3_key_view(&r->claim_key),
            .value = {r->claim_value.data, r->claim_value.size},
            .expect = found.version,
            .done = on_renewed,
            .context = r
        };
        sherd_value_fini(&found);
        if (!r->claim_value.has_failed && sherd_submit(r->place.client, op) == 0) return;
    } else {
        sherd_value_fini(&found);
    }
    on_renewed(op);
}

static void renew(struct s3_reader *r)
{
    uint64_t now_ms = sherd_now_ms(r->place.client);

    if (r->is_renewing || now_ms < r->renewed_ms + S3_CLAIM_RENEW_MS) return;
    r->renewed_ms = now_ms;
    r->claim_op = (struct sherd_op){.kind = SHERD_OP_GET,
                                    .ns = r->place.ns,
                                    .key = s3_key_claim(&r->claim_key, r->head.group, S3_BLOB_ALL),
                                    .done = on_claim_read,
                                    .context = r};
    r->is_renewing = sherd_submit(r->place.client, &r->claim_op) == 0;
    r->pending += r->is_renewing;
}

/* ---- Pieces ---- */

static void on_piece(struct gateway_errand *errand);

static void on_read(struct sherd_piece_read *read) { gateway_errand_return(read->context); }

/* Mostly in a bulk thread. */
static void read_piece(struct gateway_errand *errand, struct sherd_client *client)
{
    struct slot *slot = errand->context;

    if (sherd_piece_read_submit(client, &slot->read) == 0) return;
    slot->read.outcome = SHERD_NO_MEMORY;
    gateway_errand_return(errand);
}

static void submit_piece(struct slot *slot)
{
    struct s3_reader *r = slot->reader;

    sherd_piece_read_fini(&slot->read);
    slot->attempts++;
    slot->is_in_flight = true;
    slot->job = (struct gateway_bulk_job){
        .errand = {.done = on_piece, .context = slot},
          .run = read_piece, .ns = r->place.ns
    };
    r->pending++;
    if (slot->read.is_plain || slot->read.length > SMALL_BYTES || slot->attempts > 1) {
        gateway_bulk_send(r->place.loop, &slot->job);
        return;
    }
    gateway_errand_leave(&slot->job.errand, r->place.loop);
    read_piece(&slot->job.errand, r->place.client);
}

static void on_piece(struct gateway_errand *errand)
{
    struct slot *slot = errand->context;
    struct s3_reader *r = slot->reader;

    r->pending--;
    slot->is_in_flight = false;
    if (r->is_freed) {
        wind_up(r);
        return;
    }
    if (s3_piece_may_retry(slot->read.outcome, slot->attempts)) submit_piece(slot);
    if (r->is_awaited && !r->slots[r->first_slot].is_in_flight) {
        r->is_awaited = false;
        r->on_ready(r->context);
    }
}

static void ask_next(struct s3_reader *r)
{
    struct slot *slot = &r->slots[(r->first_slot + r->slot_count++) % r->ring_size];
    struct s3_blob blob = s3_head_blob(&r->head, r->blob_index);

    for (; r->offset >= blob.size; blob = s3_head_blob(&r->head, ++r->blob_index))
        r->offset -= blob.size;

    size_t piece_bytes = s3_blob_piece_bytes(blob.id), first = r->offset % piece_bytes;
    size_t size = MIN(piece_bytes, blob.size - (r->offset - first));

    slot->reader = r;
    slot->attempts = 0;
    slot->span = slot->at = 0;
    slot->read = (struct sherd_piece_read){.ns = r->place.ns,
                                           .key = s3_key_piece(&slot->key, r->head.group, blob.id,
                                                               (uint32_t)(r->offset / piece_bytes)),
                                           .size = size,
                                           .first = first,
                                           .length = MIN(size - first, r->unasked),
                                           .place = s3_block_place(blob.id, r->offset - first),
                                           .is_plain = s3_blob_is_plain(blob.id),
                                           .timeout_ms = S3_PIECE_TIMEOUT_MS,
                                           .done = on_read,
                                           .context = &slot->job.errand};
    r->offset += slot->read.length;
    r->unasked -= slot->read.length;
    submit_piece(slot);
}

static void ask_ahead(struct s3_reader *r)
{
    while (r->unasked > 0 && r->slot_count < MIN(s3_window_size(&r->window), r->ring_size))
        ask_next(r);
}

struct s3_reader *s3_reader_new(const struct s3_place *place, const struct s3_head *head,
                                uint64_t first, uint64_t length, void (*on_ready)(void *context),
                                void *context)
{
    size_t pieces = MIN(length / S3_PLAIN_PIECE_BYTES + 2, S3_WINDOW_MAX);
    size_t slots = head->manifest.size > 0 ? pieces : 0;
    struct s3_reader *r = calloc(1, sizeof *r + slots * sizeof(struct slot));

    if (!r) return NULL;
    r->place = *place;
    r->place.key = (struct sherd_bytes){0};
    r->head = *head;
    r->on_ready = on_ready;
    r->context = context;
    r->offset = first;
    r->unasked = length;
    r->ring_size = slots;
    if (length > S3_READER_BYTES) s3_window_open(&r->window);
    r->renewed_ms = sherd_now_ms(place->client);
    return r;
}

void s3_reader_free(struct s3_reader *r)
{
    if (!r) return;
    r->is_freed = true;
    wind_up(r);
}

enum sherd_outcome s3_reader_peek(struct s3_reader *r, struct sherd_bytes *out)
{
    *out = (struct sherd_bytes){0};
    if (is_inline(r)) {
        *out = (struct sherd_bytes){(const char *)r->head.bytes.data + r->offset, r->unasked};
        return SHERD_OK;
    }
    renew(r);
    ask_ahead(r);

    const struct slot *slot = &r->slots[r->first_slot];

    if (slot->is_in_flight && !r->is_awaited) s3_window_widen(&r->window);
    r->is_awaited = slot->is_in_flight;
    if (slot->is_in_flight) return SHERD_OK;
    if (slot->read.outcome != SHERD_OK)
        return slot->read.outcome == SHERD_NOT_FOUND ? SHERD_LOST : slot->read.outcome;

    const struct sherd_bytes span = slot->read.spans[slot->span];

    *out = (struct sherd_bytes){(const char *)span.data + slot->at, span.size - slot->at};
    return SHERD_OK;
}

size_t s3_reader_spans(const struct s3_reader *r, const struct sherd_bytes **out)
{
    if (r->slot_count != 1 || r->unasked > 0) return 0;
    *out = r->slots[r->first_slot].read.spans;
    return r->slots[r->first_slot].read.span_count;
}

void s3_reader_skip(struct s3_reader *r, size_t size)
{
    if (is_inline(r)) {
        r->offset += size;
        r->unasked -= size;
        return;
    }

    struct slot *slot = &r->slots[r->first_slot];
    slot->at += size;
    if (slot->at < slot->read.spans[slot->span].size) return;
    slot->at = 0;
    if (++slot->span < slot->read.span_count) return;
    sherd_piece_read_fini(&slot->read);
    r->first_slot = (r->first_slot + 1) % r->ring_size;
    r->slot_count--;
    ask_ahead(r);
}
