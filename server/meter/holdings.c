#include "server/meter/holdings.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { PRECISION_BITS = 10, SUMS_MIN = 64, U64_LAST_BIT = 63 };

/* It depends on the entry alone, so an entry is taken from the sum that it was added to. */
static uint64_t rounded_expiry(struct sherd_ballot ballot, uint64_t expires_ms)
{
    uint64_t written_ms = sherd_clock_wall_ms(ballot.clock);
    uint64_t step_ms = expires_ms > written_ms ? (expires_ms - written_ms) >> PRECISION_BITS : 0;

    if (step_ms == 0) return expires_ms;
    step_ms = UINT64_C(1) << (U64_LAST_BIT - __builtin_clzll(step_ms));
    return expires_ms & ~(step_ms - 1);
}

struct sherd_entry_holding sherd_entry_holding_of(struct sherd_ballot ballot,
                                                  const struct sherd_meta *meta, size_t shard_size,
                                                  uint8_t k)
{
    bool has_chunks = (meta->flags & (SHERD_META_LARGE | SHERD_META_TOMBSTONE | SHERD_META_LOST)) ==
                      SHERD_META_LARGE;

    return (struct sherd_entry_holding){
        .expires_ms = rounded_expiry(ballot, meta->expires_ms),
        .bytes = (uint32_t)shard_size,
        .chunk_bytes = has_chunks && meta->expires_ms != 0 ? sherd_meta_value_size(meta) / k : 0,
    };
}

void sherd_record_holdings_of(const struct sherd_record *record, uint8_t k,
                              struct sherd_record_holdings *out)
{
    out->count = 0;
    for (const struct sherd_entry *e = record->entries; e < record->entries + record->count; e++) {
        struct sherd_entry_holding holding =
            sherd_entry_holding_of(e->ballot, &e->meta, e->has_shard ? e->shard.size : 0, k);

        if (holding.bytes != 0 || holding.chunk_bytes != 0) out->list[out->count++] = holding;
    }
}

sherd_meter_byte_ms sherd_entry_holding_future(const struct sherd_entry_holding *holding,
                                               uint64_t time_ms)
{
    if (holding->expires_ms <= time_ms) return 0;
    return ((sherd_meter_byte_ms)holding->bytes + holding->chunk_bytes) *
           (holding->expires_ms - time_ms);
}

void sherd_holdings_fini(struct sherd_holdings *h)
{
    free(h->sums);
    *h = (struct sherd_holdings){0};
}

/* Nothing expires before `time_ms`. */
static sherd_meter_byte_ms pass_until(struct sherd_holdings *h, uint64_t time_ms)
{
    sherd_meter_byte_ms passed_ms = time_ms - h->at_ms;

    h->future -= passed_ms * (h->ttl_bytes + h->chunk_bytes);
    h->at_ms = time_ms;
    return passed_ms * h->ttl_bytes;
}

sherd_meter_byte_ms sherd_holdings_advance(struct sherd_holdings *h, uint64_t time_ms)
{
    sherd_meter_byte_ms held = 0;
    size_t expired = 0;

    if (time_ms <= h->at_ms) return 0;
    for (; expired < h->count && h->sums[expired].expires_ms <= time_ms; expired++) {
        held += pass_until(h, h->sums[expired].expires_ms);
        h->ttl_bytes -= h->sums[expired].bytes;
        h->chunk_bytes -= h->sums[expired].chunk_bytes;
    }
    if (expired != 0) {
        h->count -= expired;
        memmove(h->sums, h->sums + expired, h->count * sizeof(*h->sums));
    }
    return held + pass_until(h, time_ms);
}

/* The index of the first sum that does not expire before this time. */
static size_t place_of(const struct sherd_holdings *h, uint64_t expires_ms)
{
    size_t low = 0;
    size_t high = h->count;

    while (low < high) {
        size_t middle = low + ((high - low) / 2);

        if (h->sums[middle].expires_ms < expires_ms)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool insert_sum(struct sherd_holdings *h, size_t at, uint64_t expires_ms)
{
    if (h->count == h->capacity) {
        size_t capacity = MAX(2 * h->capacity, SUMS_MIN);
        struct sherd_expiry_sum *sums = realloc(h->sums, capacity * sizeof(*sums));

        if (!sums) return false;
        h->sums = sums;
        h->capacity = capacity;
    }
    memmove(h->sums + at + 1, h->sums + at, (h->count - at) * sizeof(*h->sums));
    h->sums[at] = (struct sherd_expiry_sum){.expires_ms = expires_ms};
    h->count++;
    return true;
}

static bool add(struct sherd_holdings *h, const struct sherd_entry_holding *holding)
{
    if (holding->expires_ms == 0) h->lasting_bytes += holding->bytes;
    if (holding->expires_ms <= h->at_ms) return true;

    size_t at = place_of(h, holding->expires_ms);
    bool is_there = at < h->count && h->sums[at].expires_ms == holding->expires_ms;

    if (!is_there && !insert_sum(h, at, holding->expires_ms)) return false;
    h->sums[at].bytes += holding->bytes;
    h->sums[at].chunk_bytes += holding->chunk_bytes;
    h->ttl_bytes += holding->bytes;
    h->chunk_bytes += holding->chunk_bytes;
    h->future += sherd_entry_holding_future(holding, h->at_ms);
    return true;
}

static void take(struct sherd_holdings *h, const struct sherd_entry_holding *holding)
{
    if (holding->expires_ms == 0) h->lasting_bytes -= MIN(holding->bytes, h->lasting_bytes);
    if (holding->expires_ms <= h->at_ms) return;

    size_t at = place_of(h, holding->expires_ms);

    if (at == h->count || h->sums[at].expires_ms != holding->expires_ms) return;

    const struct sherd_entry_holding taken = {
        .expires_ms = holding->expires_ms,
        .bytes = (uint32_t)MIN(holding->bytes, h->sums[at].bytes),
        .chunk_bytes = MIN(holding->chunk_bytes, h->sums[at].chunk_bytes),
    };

    h->sums[at].bytes -= taken.bytes;
    h->sums[at].chunk_bytes -= taken.chunk_bytes;
    h->ttl_bytes -= taken.bytes;
    h->chunk_bytes -= taken.chunk_bytes;
    h->future -= sherd_entry_holding_future(&taken, h->at_ms);
}

static bool is_same(const struct sherd_entry_holding *a, const struct sherd_entry_holding *b)
{
    return a->expires_ms == b->expires_ms && a->bytes == b->bytes &&
           a->chunk_bytes == b->chunk_bytes;
}

bool sherd_holdings_replace(struct sherd_holdings *h, const struct sherd_record_holdings *before,
                            const struct sherd_record_holdings *after)
{
    bool is_complete = true;
    uint8_t kept = 0; /* entries keep their order, so those that stay are found in one pass */

    for (uint8_t i = 0; i < before->count; i++) {
        if (kept < after->count && is_same(&before->list[i], &after->list[kept]))
            kept++;
        else
            take(h, &before->list[i]);
    }
    for (uint8_t i = kept; i < after->count; i++)
        if (!add(h, &after->list[i])) is_complete = false;
    return is_complete;
}
