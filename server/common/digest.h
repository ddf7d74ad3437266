/* digest.h - what a node holds of a range of a partition, in few bytes: LIST DIGEST.
 *
 * The range begins at the hash in the request's `since`. Its body is a sherd_digest_range; without
 * one the range goes as far as one answer does, and with one no further than that. On the wire each
 * field is a `u64`.
 *
 * A body of one byte asks for the summary of the whole partition (server/store/summary.h) instead.
 * In that answer `count` is the number of unsettled keys, and `last` is below UINT64_MAX while the
 * node has not summed up all records. It goes on when it is asked again. */
#ifndef SHERD_SERVER_COMMON_DIGEST_H
#define SHERD_SERVER_COMMON_DIGEST_H

#include "coord/base/bytes.h"

struct sherd_digest_range {
    uint64_t last; /* hash, included */
    /* A key with an entry of this clock or later is left out: one that is written all the time is
     * never alike on all nodes. */
    uint64_t young_clock;
};

struct sherd_digest {
    uint64_t last;    /* hash that it goes up to */
    uint64_t count;   /* keys that have a value */
    uint64_t sum;     /* XOR of a hash of each: key, version, whether the shard is there */
    uint64_t records; /* that were looked at; nodes need not agree on it */
};

enum {
    SHERD_DIGEST_RANGE_BYTES = 16,
    SHERD_DIGEST_SUMMARY_BYTES = 1,
    SHERD_DIGEST_BYTES = 32,
    SHERD_DIGEST_RECORDS = 1024, /* of a range that a node chooses: clients wait meanwhile */
};

static inline size_t sherd_digest_range_encode(const struct sherd_digest_range *range,
                                               uint8_t out[SHERD_DIGEST_RANGE_BYTES])
{
    sherd_bytes_put_u64(sherd_bytes_put_u64(out, range->last), range->young_clock);
    return SHERD_DIGEST_RANGE_BYTES;
}

/* False: it is none, and *out stays. */
static inline bool sherd_digest_range_decode(struct sherd_bytes in, struct sherd_digest_range *out)
{
    struct sherd_bytes_reader r;

    if (in.size != SHERD_DIGEST_RANGE_BYTES) return false;
    r = sherd_bytes_read(in);
    out->last = sherd_bytes_take_u64(&r);
    out->young_clock = sherd_bytes_take_u64(&r);
    return true;
}

static inline size_t sherd_digest_encode(const struct sherd_digest *d,
                                         uint8_t out[SHERD_DIGEST_BYTES])
{
    uint8_t *at = sherd_bytes_put_u64(out, d->last);

    at = sherd_bytes_put_u64(at, d->count);
    at = sherd_bytes_put_u64(at, d->sum);
    sherd_bytes_put_u64(at, d->records);
    return SHERD_DIGEST_BYTES;
}

static inline bool sherd_digest_decode(struct sherd_bytes in, struct sherd_digest *out)
{
    struct sherd_bytes_reader r;

    if (in.size != SHERD_DIGEST_BYTES) return false;
    r = sherd_bytes_read(in);
    out->last = sherd_bytes_take_u64(&r);
    out->count = sherd_bytes_take_u64(&r);
    out->sum = sherd_bytes_take_u64(&r);
    out->records = sherd_bytes_take_u64(&r);
    return true;
}

/* Whether two summaries leave a catch-up nothing to repair. A summary that has an unsettled key
 * does not even agree with itself. */
static inline bool sherd_digest_summaries_agree(struct sherd_digest a, struct sherd_digest b)
{
    return a.count == 0 && b.count == 0 && a.sum == b.sum;
}

#endif
