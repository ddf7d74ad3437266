/* piece_read.c - reads a piece from slices of its data shards, or whole without joining them. */
#include "client/api/large/piece_read.h"

#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/api/large/chunks.h"
#include "client/api/large/local_shard.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"
#include "client/value/pieces.h"
#include "coord/base/assert.h"

enum {
    SLICE_TIMEOUT_MS = 500, /* then a whole read goes round the node */
    LOCAL_BYTES_MIN = 128 << 10,
    /* After a node's file was not at hand. It doubles while that goes on. */
    LOCAL_PAUSE_US_MIN = 20000,
    LOCAL_PAUSE_US_MAX = 60000000,
    SPANS_MAX = SHERD_VALUE_MAX / SHERD_BLOCK_BYTES + SHERD_SLOTS_MAX,
};

struct sherd_piece_reading {
    struct sherd_client *client;
    struct sherd_piece_read *read;
    size_t stored_size;

    /* The wanted blocks, as a part of the stored value. */
    size_t from, to, shard_size;
    uint8_t *blocks;
    unsigned waiting;
    uint32_t missing; /* slots */
    bool is_local;    /* the nodes name their files, and send no bytes */
    bool has_failed;

    struct sherd_op get;
    struct sherd_data_shards shards;
    struct sherd_bytes spans[SPANS_MAX];
};

static struct sherd_bytes key_of(const struct sherd_piece_read *read)
{
    return (struct sherd_bytes){read->site.key.data, read->site.key.size};
}

static uint64_t check_of(const void *block, size_t size, uint64_t place)
{
    return sherd_checksum(block, size) ^ place;
}

void sherd_piece_seal_block(void *block, size_t size, uint64_t place)
{
    sherd_bytes_put_u64((uint8_t *)block + size, check_of(block, size, place));
}

/* The bytes that have arrived, from this offset of the stored value on. */
static struct sherd_bytes at_hand(struct sherd_piece_reading *r, size_t at)
{
    if (r->blocks) return (struct sherd_bytes){r->blocks + (at - r->from), r->to - at};
    if (r->shards.count == 0)
        return (struct sherd_bytes){(uint8_t *)r->get.result.data + at, r->stored_size - at};

    size_t size = r->shards.shards[0].size;

    return (struct sherd_bytes){(const uint8_t *)r->shards.shards[at / size].data + at % size,
                                size - at % size};
}

static void end(struct sherd_piece_reading *r, enum sherd_outcome outcome)
{
    struct sherd_piece_read *read = r->read;
    size_t block_bytes = read->site.is_plain ? read->site.size : SHERD_BLOCK_BYTES;

    for (size_t at = read->first, last = at + read->length; outcome == SHERD_OK && at < last;) {
        struct sherd_bytes span = at_hand(r, at + at / block_bytes * SHERD_BLOCK_CHECK_BYTES);

        span.size = MIN(span.size, MIN(block_bytes - at % block_bytes, last - at));
        r->spans[read->span_count++] = span;
        at += span.size;
    }
    read->spans = r->spans;
    read->outcome = outcome;
    read->done(read);
}

/* ---- the whole value ---- */

static void on_value(struct sherd_op *op)
{
    struct sherd_piece_reading *r = op->context;

    end(r, op->outcome == SHERD_OK && op->size != r->stored_size ? SHERD_LOST : op->outcome);
}

static int read_whole(struct sherd_piece_reading *r)
{
    free(r->blocks);
    r->blocks = nullptr;
    r->get = (struct sherd_op){.kind = SHERD_OP_GET,
                               .ns = r->read->ns,
                               .key = key_of(r->read),
                               .timeout_ms = r->read->timeout_ms,
                               .done = on_value,
                               .context = r,
                               .internal_shards = &r->shards};
    return sherd_engine_submit(sherd_client_engine(r->client), &r->get);
}

/* ---- slices ---- */

/* Those that begin at `from`, and further on before `to`. */
static bool are_blocks_intact(const struct sherd_piece_reading *r, size_t from, size_t to)
{
    for (size_t at = from; at < to; at += SHERD_BLOCK_STRIDE) {
        size_t size = MIN(r->to - at, SHERD_BLOCK_STRIDE) - SHERD_BLOCK_CHECK_BYTES;
        const uint8_t *block = r->blocks + (at - r->from);
        struct sherd_bytes_reader check =
            sherd_bytes_read((struct sherd_bytes){block + size, SHERD_BLOCK_CHECK_BYTES});

        if (sherd_bytes_take_u64(&check) !=
            check_of(block, size, r->read->site.place + at / SHERD_BLOCK_STRIDE))
            return false;
    }
    return true;
}

/* The part of the wanted blocks that this slot holds, in offsets of the stored value. */
static struct sherd_slice_range slice_of(const struct sherd_piece_reading *r, size_t slot)
{
    size_t from = MAX(r->from, slot * r->shard_size), to = MIN(r->to, (slot + 1) * r->shard_size);

    return (struct sherd_slice_range){(uint32_t)from, (uint32_t)(MAX(from, to) - from)};
}

static size_t block_start(size_t at) { return at - at % SHERD_BLOCK_STRIDE; }

/* Its own blocks are checked at once, while they are in the processor's cache. */
static int take_slice(struct sherd_piece_reading *r, size_t slot, struct sherd_bytes bytes)
{
    const struct sherd_slice_range slice = slice_of(r, slot);
    uint8_t *to = r->blocks + (slice.first - r->from);
    size_t end = slice.first + slice.size;
    int rc = 0;

    if (r->is_local)
        rc = sherd_local_shard_read(bytes, to, slice.size);
    else if (bytes.size == slice.size)
        sherd_bytes_put(to, bytes);
    else
        rc = -EBADMSG;
    if (rc < 0) return rc;
    return are_blocks_intact(r, block_start(slice.first + SHERD_BLOCK_STRIDE - 1),
                             end == r->to ? end : block_start(end))
               ? 0
               : -EBADMSG;
}

/* Those that lie in two shards or more. */
static bool are_shared_blocks_intact(const struct sherd_piece_reading *r)
{
    for (size_t at = roundup(r->from + 1, r->shard_size); at < r->to; at += r->shard_size)
        if (!are_blocks_intact(r, block_start(at), at)) return false;
    return true;
}

static void note_local_read(struct sherd_carrier *c, bool has_worked)
{
    if (has_worked) {
        c->local_pause_us = 0;
    } else if (sherd_clock_now_us() >= c->local_again_us) {
        c->local_pause_us = MIN(MAX(2 * c->local_pause_us, LOCAL_PAUSE_US_MIN), LOCAL_PAUSE_US_MAX);
        c->local_again_us = sherd_clock_now_us() + c->local_pause_us;
    }
}

/* A shard that is compressed, or has another code, gives bytes that fail the checks. */
static void on_slice(void *context, const struct sherd_answer *a)
{
    struct sherd_piece_reading *r = context;
    bool has_bytes = a && a->kind == SHERD_STATE && a->entry_count == 1 && a->entries[0].shard.data;
    int rc = -EAGAIN;

    if (has_bytes && !r->has_failed && a->slot < SHERD_SLOTS_MAX &&
        sherd_slots_has(r->missing, a->slot)) {
        r->missing &= ~sherd_slot(a->slot);
        rc = take_slice(r, a->slot, a->entries[0].shard);
    }
    r->has_failed |= rc < 0;
    if (r->is_local && rc != -EAGAIN) note_local_read(sherd_client_carrier(r->client), rc == 0);
    if (--r->waiting > 0) return;
    if (!r->has_failed && are_shared_blocks_intact(r))
        end(r, SHERD_OK);
    else if (read_whole(r) < 0)
        end(r, SHERD_NO_MEMORY);
}

/* A tenant would pay twice whenever it fails, and the other kinds have no use for a file. */
static bool may_read_locally(const struct sherd_piece_reading *r, const struct sherd_namespace *ns,
                             const struct sherd_partition *p)
{
    return r->to - r->from > LOCAL_BYTES_MIN && ns->tier == SHERD_TIER_DISK && !ns->compress &&
           ns->hot_percent == 0 && ns->tenant == 0 &&
           sherd_clock_now_us() >= sherd_client_carrier(r->client)->local_again_us &&
           sherd_local_shards_are_possible(sherd_engine_map(sherd_client_engine(r->client)), p,
                                           p->k);
}

/* Returns false if no node was asked. */
static bool ask_for_slices(struct sherd_piece_reading *r)
{
    struct sherd_engine *e = sherd_client_engine(r->client);
    const struct sherd_map *map = sherd_engine_map(e);
    uint8_t key[SHERD_KEY_BYTES_MAX];
    const struct sherd_namespace *ns =
        sherd_chunks_namespace(r->client, sherd_ns_number(r->read->ns));

    if (!ns || ns->strategy == SHERD_STRATEGY_RAFT) return false;

    struct sherd_request request = {
        .kind = SHERD_READ,
        .flags = SHERD_WITH_SHARD | SHERD_SLICED,
        .key = {key, sherd_key_in_space(ns->id, sherd_ns_is_reserved(r->read->ns), key_of(r->read),
                key)},
        .shard_frame = -1
    };
    const struct sherd_partition *p =
        sherd_map_find(map, request.key, sherd_maps_hash_key(map, request.key));

    if (p->k == 0) return false;
    r->is_local = may_read_locally(r, ns, p);
    if (r->is_local) request.flags |= SHERD_LOCATED;
    if (r->is_local || r->to - r->from <= r->stored_size / 2) r->blocks = malloc(r->to - r->from);
    if (!r->blocks) return false;
    r->shard_size = sherd_ecc_shard_size(p->k, r->stored_size);
    request.epoch = p->epoch;
    for (size_t slot = r->from / r->shard_size; !r->has_failed && slot * r->shard_size < r->to;
         slot++) {
        struct sherd_slice_range slice = slice_of(r, slot);
        uint16_t node = p->node[slot];

        slice.first -= (uint32_t)(slot * r->shard_size);
        request.slot = (uint8_t)slot;
        request.since = sherd_slice_range_encode(slice);
        r->has_failed = !sherd_slots_has(p->voters, request.slot) ||
                        !sherd_engine_is_reachable(e, node) || sherd_engine_is_slow(e, node) ||
                        sherd_engine_call(e, node, &request, SLICE_TIMEOUT_MS, on_slice, r) < 0;
        r->waiting += !r->has_failed;
        r->missing |= sherd_slot(request.slot);
    }
    return r->waiting > 0;
}

int sherd_piece_read_submit(struct sherd_client *c, struct sherd_piece_read *read)
{
    SHERD_ASSERT(read->site.size <= SHERD_VALUE_MAX && read->length != 0 &&
                 read->first + read->length <= read->site.size);

    struct sherd_piece_reading *r = read->internal = calloc(1, sizeof(*r));

    if (!r) return -ENOMEM;
    r->client = c;
    r->read = read;
    r->stored_size =
        read->site.is_plain ? read->site.size : sherd_piece_stored_size(read->site.size);
    r->from = read->first / SHERD_BLOCK_BYTES * SHERD_BLOCK_STRIDE;
    r->to = MIN(howmany(read->first + read->length, SHERD_BLOCK_BYTES) * SHERD_BLOCK_STRIDE,
                r->stored_size);
    read->span_count = 0;
    if (!read->site.is_plain && ask_for_slices(r)) return 0;

    int rc = read_whole(r);

    if (rc < 0) sherd_piece_read_fini(read);
    return rc;
}

void sherd_piece_read_cancel(struct sherd_piece_read *read)
{
    struct sherd_piece_reading *r = read->internal;
    struct sherd_engine *e = sherd_client_engine(r->client);

    sherd_engine_cancel(e, r);
    if (r->get.internal) sherd_engine_forget(e, &r->get);
}

void sherd_piece_read_fini(struct sherd_piece_read *read)
{
    struct sherd_piece_reading *r = read->internal;

    if (!r) return;
    for (unsigned i = 0; i < r->shards.count; i++)
        zmq_msg_close(&r->shards.frames[i]);
    sherd_value_fini(&r->get.result);
    free(r->blocks);
    free(r);
    read->internal = nullptr;
    read->spans = nullptr;
    read->span_count = 0;
}
