#include "client/gateway/s3/store/reader.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/gateway/s3/store/claim.h"
#include "client/gateway/s3/store/pieces.h"

struct slot {
    struct s3_reader *reader;
    struct sherd_op op;
    struct s3_key key;
    size_t size, at, end; /* of the piece, and the bytes of it that are still wanted */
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
    size_t first_slot, slot_count;

    uint64_t renewed_ms;
    bool is_renewing;
    struct sherd_op claim_op;
    struct s3_key claim_key;
    struct gateway_buffer claim_value;

    struct slot slots[]; /* a ring of S3_READER_PIECES; none for an inline object */
};

static bool is_inline(const struct s3_reader *r) { return r->head.manifest.size == 0; }

static bool submit(struct s3_reader *r, struct sherd_op *op)
{
    if (sherd_submit(r->place.client, op) < 0) {
        op->outcome = SHERD_NO_MEMORY;
        return false;
    }
    r->pending++;
    return true;
}

static void wind_up(struct s3_reader *r)
{
    if (r->pending > 0) return;
    for (size_t i = 0; i < S3_READER_PIECES && !is_inline(r); i++)
        sherd_value_fini(&r->slots[i].op.result);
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
    r->is_renewing = submit(r, &r->claim_op);
}

/* ---- Pieces ---- */

static void on_piece(struct sherd_op *op);

static void submit_piece(struct slot *slot)
{
    slot->attempts++;
    slot->op = (struct sherd_op){.kind = SHERD_OP_GET,
                                 .ns = slot->reader->place.ns,
                                 .key = s3_key_view(&slot->key),
                                 .timeout_ms = S3_PIECE_TIMEOUT_MS,
                                 .done = on_piece,
                                 .context = slot};
    slot->is_in_flight = submit(slot->reader, &slot->op);
}

static void on_piece(struct sherd_op *op)
{
    struct slot *slot = op->context;
    struct s3_reader *r = slot->reader;

    r->pending--;
    slot->is_in_flight = false;
    if (r->is_freed) {
        wind_up(r);
        return;
    }
    if (s3_piece_may_retry(op->outcome, slot->attempts)) submit_piece(slot);
    if (r->is_awaited && !r->slots[r->first_slot].is_in_flight) {
        r->is_awaited = false;
        r->on_ready(r->context);
    }
}

static void ask_next(struct s3_reader *r)
{
    struct slot *slot = &r->slots[(r->first_slot + r->slot_count++) % S3_READER_PIECES];
    struct s3_blob blob = s3_head_blob(&r->head, r->blob_index);

    for (; r->offset >= blob.size; blob = s3_head_blob(&r->head, ++r->blob_index))
        r->offset -= blob.size;

    uint64_t index = r->offset / S3_PIECE_BYTES;
    slot->reader = r;
    slot->attempts = 0;
    slot->size = MIN(S3_PIECE_BYTES, blob.size - index * S3_PIECE_BYTES);
    slot->at = r->offset % S3_PIECE_BYTES;
    slot->end = MIN(slot->size, slot->at + r->unasked);
    r->offset += slot->end - slot->at;
    r->unasked -= slot->end - slot->at;
    s3_key_piece(&slot->key, r->head.group, blob.id, (uint32_t)index);
    submit_piece(slot);
}

static void ask_ahead(struct s3_reader *r)
{
    while (r->unasked > 0 && r->slot_count < S3_READER_PIECES)
        ask_next(r);
}

struct s3_reader *s3_reader_new(const struct s3_place *place, const struct s3_head *head,
                                uint64_t first, uint64_t length, void (*on_ready)(void *context),
                                void *context)
{
    size_t slots = head->manifest.size > 0 ? S3_READER_PIECES : 0;
    struct s3_reader *r = calloc(1, sizeof *r + slots * sizeof(struct slot));

    if (!r) return NULL;
    r->place = (struct s3_place){.client = place->client, .ns = place->ns};
    r->head = *head;
    r->on_ready = on_ready;
    r->context = context;
    r->offset = first;
    r->unasked = length;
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
    r->is_awaited = slot->is_in_flight;
    if (slot->is_in_flight) return SHERD_OK;
    if (slot->op.outcome != SHERD_OK && slot->op.outcome != SHERD_NOT_FOUND)
        return slot->op.outcome;
    if (slot->op.result.size != slot->size) return SHERD_LOST;
    *out =
        (struct sherd_bytes){(const char *)slot->op.result.data + slot->at, slot->end - slot->at};
    return SHERD_OK;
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
    if (slot->at < slot->end) return;
    sherd_value_fini(&slot->op.result);
    slot->op.result = (struct sherd_value){0};
    r->first_slot = (r->first_slot + 1) % S3_READER_PIECES;
    r->slot_count--;
    ask_ahead(r);
}
