#include "coord/wire/usage.h"

#include <errno.h>

#include "coord/base/bytes.h"

/* No client counts so much between two reports, and sums of such counts cannot overflow. */
#define COUNT_MAX (UINT64_C(1) << 48)

enum {
    HEAD_BYTES = 2 + 4 + 8,
    READS_BYTES_MAX = 4 + 8 * SHERD_USAGE_SOURCES,
    HAS_READS = 1 << SHERD_USAGE_KINDS, /* in the mask of the kinds */
    TALLY_BYTES_MAX = sizeof(struct sherd_tally) + 4 + 4,
};

static_assert(HEAD_BYTES + READS_BYTES_MAX + (size_t)SHERD_USAGE_KINDS * TALLY_BYTES_MAX +
                      SHERD_USAGE_SAMPLES_MAX * sizeof(struct sherd_sampled_key) <=
                  SHERD_USAGE_BYTES_MAX,
              "every report fits");
static_assert(SHERD_USAGE_KINDS < 31 && SHERD_OUTCOME_COUNT < 32 && SHERD_LATENCY_BUCKETS < 32,
              "each has a bit in a mask");

const uint32_t sherd_latency_bounds_us[SHERD_LATENCY_BOUNDS] = {
    50,    100,    250,    500,    1000,    2500,    5000,    10000,   25000,
    50000, 100000, 250000, 500000, 1000000, 2500000, 5000000, 10000000};

const char *sherd_usage_kind_name(enum sherd_usage_kind kind)
{
#define X(enumerator, name) name,
    static const char *const names[] = {SHERD_USAGE_KIND_MAP(X)};
#undef X

    return names[kind];
}

void sherd_tally_count(struct sherd_tally *t, enum sherd_outcome outcome, uint64_t latency_us)
{
    unsigned bucket = 0;

    while (bucket < SHERD_LATENCY_BOUNDS && latency_us > sherd_latency_bounds_us[bucket])
        bucket++;
    t->buckets[bucket]++;
    t->outcomes[outcome]++;
    t->latency_us_sum += latency_us;
}

static void add(uint64_t *sum, uint64_t more)
{
    *sum = more < INT64_MAX - *sum ? *sum + more : INT64_MAX;
}

void sherd_usage_add_reads(uint64_t sums[SHERD_USAGE_SOURCES], const struct sherd_usage *more)
{
    for (unsigned i = 0; i < SHERD_USAGE_SOURCES; i++)
        add(&sums[i], more->reads[i]);
}

void sherd_tally_add(struct sherd_tally *t, const struct sherd_tally *more)
{
    add(&t->latency_us_sum, more->latency_us_sum);
    for (unsigned i = 0; i < SHERD_OUTCOME_COUNT; i++)
        add(&t->outcomes[i], more->outcomes[i]);
    for (unsigned i = 0; i < SHERD_LATENCY_BUCKETS; i++)
        add(&t->buckets[i], more->buckets[i]);
}

uint64_t sherd_tally_total(const struct sherd_tally *t)
{
    uint64_t total = 0;

    for (unsigned i = 0; i < SHERD_OUTCOME_COUNT; i++)
        add(&total, t->outcomes[i]);
    return total;
}

/* Writes a mask of the counts that are not zero, and then those counts. */
static uint8_t *put_counts(uint8_t *start, const uint64_t *counts, unsigned length)
{
    uint8_t *at = start + sizeof(uint32_t);
    uint32_t mask = 0;

    for (unsigned i = 0; i < length; i++) {
        if (counts[i] == 0) continue;
        mask |= 1U << i;
        at = sherd_bytes_put_u64(at, counts[i]);
    }
    sherd_bytes_put_u32(start, mask);
    return at;
}

static bool has_reads(const struct sherd_usage *u)
{
    for (unsigned i = 0; i < SHERD_USAGE_SOURCES; i++)
        if (u->reads[i] != 0) return true;
    return false;
}

size_t sherd_usage_encode(const struct sherd_usage *u, uint16_t ns,
                          uint8_t out[SHERD_USAGE_BYTES_MAX])
{
    uint8_t *mask_at = sherd_bytes_put_u16(out, ns);
    uint8_t *at = mask_at + sizeof(uint32_t);
    uint32_t kinds = 0;

    for (unsigned kind = 0; kind < SHERD_USAGE_KINDS; kind++) {
        const struct sherd_tally *t = &u->tallies[kind];

        if (sherd_tally_total(t) == 0) continue;
        kinds |= 1U << kind;
        at = sherd_bytes_put_u64(at, t->latency_us_sum);
        at = put_counts(at, t->outcomes, SHERD_OUTCOME_COUNT);
        at = put_counts(at, t->buckets, SHERD_LATENCY_BUCKETS);
    }
    if (has_reads(u)) {
        kinds |= HAS_READS;
        at = put_counts(at, u->reads, SHERD_USAGE_SOURCES);
    }
    sherd_bytes_put_u32(mask_at, kinds);
    at = sherd_bytes_put_u64(at, u->key_uses);
    for (unsigned i = 0; i < sherd_usage_sample_count(u); i++) {
        at = sherd_bytes_put_u8(at, u->samples[i].size);
        at = sherd_bytes_put(at, (struct sherd_bytes){u->samples[i].bytes, u->samples[i].size});
    }
    return (size_t)(at - out);
}

static uint32_t take_mask(struct sherd_bytes_reader *in, unsigned length)
{
    uint32_t mask = sherd_bytes_take_u32(in);

    sherd_bytes_require(in, mask >> length == 0);
    return mask;
}

/* Returns their sum. */
static uint64_t take_counts(struct sherd_bytes_reader *in, uint64_t *counts, unsigned length)
{
    uint32_t mask = take_mask(in, length);
    uint64_t sum = 0;

    for (unsigned i = 0; i < length; i++) {
        if ((mask >> i & 1) == 0) continue;
        counts[i] = sherd_bytes_take_u64(in);
        sherd_bytes_require(in, counts[i] != 0 && counts[i] <= COUNT_MAX);
        add(&sum, counts[i]);
    }
    return sum;
}

static void take_tally(struct sherd_bytes_reader *in, struct sherd_tally *t)
{
    t->latency_us_sum = sherd_bytes_take_u64(in);

    uint64_t by_outcome = take_counts(in, t->outcomes, SHERD_OUTCOME_COUNT);
    uint64_t by_latency = take_counts(in, t->buckets, SHERD_LATENCY_BUCKETS);

    sherd_bytes_require(in, by_outcome != 0 && by_outcome == by_latency);
}

/* Keys that begin with a zero byte are the library's own, and are never sampled. */
static void take_sample(struct sherd_bytes_reader *in, struct sherd_sampled_key *sample)
{
    sample->size = sherd_bytes_take_u8(in);

    struct sherd_bytes key = sherd_bytes_take(in, sample->size);

    sherd_bytes_require(in, key.size != 0 && key.size <= SHERD_USAGE_KEY_BYTES_MAX &&
                                *(const uint8_t *)key.data != 0);
    if (!in->broken) sherd_bytes_put(sample->bytes, key);
}

int sherd_usage_decode(struct sherd_bytes body, struct sherd_usage *out, uint16_t *ns)
{
    if (body.size < HEAD_BYTES) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);

    memset(out->tallies, 0, sizeof(out->tallies));
    memset(out->reads, 0, sizeof(out->reads));
    *ns = sherd_bytes_take_u16(&in);

    uint32_t kinds = take_mask(&in, SHERD_USAGE_KINDS + 1);

    for (unsigned kind = 0; kind < SHERD_USAGE_KINDS; kind++)
        if (kinds >> kind & 1) take_tally(&in, &out->tallies[kind]);
    if (kinds & HAS_READS)
        sherd_bytes_require(&in, take_counts(&in, out->reads, SHERD_USAGE_SOURCES) != 0);
    out->key_uses = sherd_bytes_take_u64(&in);
    sherd_bytes_require(&in, out->key_uses <= COUNT_MAX);
    for (unsigned i = 0; i < sherd_usage_sample_count(out); i++)
        take_sample(&in, &out->samples[i]);
    return in.broken || sherd_bytes_left(&in) != 0 ? -EBADMSG : 0;
}
