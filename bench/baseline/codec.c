/* codec.c - sherd-bench codec: the erasure code alone, on one thread. */
#include <sherd/ecc.h>

#include <isa-l/crc.h>
#include <isa-l/erasure_code.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"
#include "bench/values.h"
#include "client/base/conf.h"

enum { MEMORY_BYTES = 256 << 20, TABLES_SIZE = 32 * SHERD_ECC_SLOTS_MAX * SHERD_ECC_SLOTS_MAX };

static const char *const codes[] = {"1+2", "2+1", "3+2", "4+2", "8+3", "10+4", "16+16"};
static const size_t sizes[] = {1 << 10, 64 << 10, 1 << 20};

/* Stripes of n shards each, one after the other, so that the data comes from cache (one stripe) or
 * from memory (many: far more than a cache holds). A value that is no multiple of k shards counts
 * with its padding. */
struct bed {
    struct sherd_ecc *code;
    unsigned k, m, lost; /* as many data shards as may be */
    size_t shard_size, stripes, stripe;
    unsigned char *memory;
    unsigned sum;
    unsigned char tables[TABLES_SIZE]; /* for ISA-L alone */
};

/* The shards of the next stripe. */
static unsigned char *next(struct bed *b)
{
    b->stripe = b->stripe + 1 < b->stripes ? b->stripe + 1 : 0;
    return b->memory + b->stripe * (b->k + b->m) * b->shard_size;
}

static void encode(void *context)
{
    struct bed *b = context;
    const void *data[SHERD_ECC_SLOTS_MAX];
    void *parity[SHERD_ECC_SLOTS_MAX];
    unsigned char *stripe = next(b);

    for (unsigned i = 0; i < b->k; i++)
        data[i] = stripe + i * b->shard_size;
    for (unsigned i = 0; i < b->m; i++)
        parity[i] = stripe + (b->k + i) * b->shard_size;
    sherd_ecc_encode(b->code, b->shard_size, data, parity);
}

/* What is lost is made again in place. */
static void decode(void *context)
{
    struct bed *b = context;
    const void *shards[SHERD_ECC_SLOTS_MAX];
    void *out[SHERD_ECC_SLOTS_MAX]; /* only looked at where a shard is lost */
    unsigned char *stripe = next(b);

    for (unsigned i = 0; i < b->k + b->m; i++)
        shards[i] = i < b->lost ? NULL : stripe + i * b->shard_size;
    for (unsigned i = 0; i < b->lost; i++)
        out[i] = stripe + i * b->shard_size;
    sherd_ecc_decode(b->code, b->shard_size, shards, out);
}

/* ISA-L alone, in the same places: it makes the `outputs` shards from `first` on, of k others. */
static void isal(struct bed *b, unsigned first, unsigned outputs)
{
    unsigned char *sources[SHERD_ECC_SLOTS_MAX], *made[SHERD_ECC_SLOTS_MAX], *stripe = next(b);

    for (unsigned i = 0; i < b->k; i++)
        sources[i] = stripe + (i < first ? i : i + outputs) * b->shard_size;
    for (unsigned i = 0; i < outputs; i++)
        made[i] = stripe + (first + i) * b->shard_size;
    ec_encode_data((int)b->shard_size, (int)b->k, (int)outputs, b->tables, sources, made);
}

static void isal_encode(void *context)
{
    struct bed *b = context;

    isal(b, b->k, b->m);
}

static void isal_decode(void *context) { isal(context, 0, ((struct bed *)context)->lost); }

static int open_bed(struct bed *b, unsigned k, unsigned m, size_t size)
{
    unsigned char matrix[SHERD_ECC_SLOTS_MAX * SHERD_ECC_SLOTS_MAX];
    size_t stripe_size, many;
    int rc;

    *b = (struct bed){.k = k,
                      .m = m,
                      .lost = m < k ? m : k,
                      .shard_size = sherd_ecc_shard_size(k, size),
                      .stripes = 1};
    stripe_size = b->shard_size * (k + m);
    many = MEMORY_BYTES / stripe_size;
    rc = sherd_ecc_new(k, m, &b->code);
    if (rc == 0) b->memory = malloc(many * stripe_size);
    if (b->memory == NULL) {
        sherd_ecc_free(b->code);
        return bench_fail(BENCH_ENVIRONMENT, "no memory");
    }
    bench_value_fill(1, b->memory, stripe_size);
    for (size_t i = 1; i < many; i++) /* the code takes as long, whatever the bytes */
        memcpy(b->memory + i * stripe_size, b->memory, stripe_size);
    gf_gen_cauchy1_matrix(matrix, (int)(k + m), (int)k);
    ec_init_tables((int)k, (int)m, matrix + k * k, b->tables);
    return 0;
}

static void close_bed(struct bed *b)
{
    free(b->memory);
    sherd_ecc_free(b->code);
}

struct row {
    double encode, decode, isal_encode, isal_decode, encode_memory, decode_memory;
    double encode_sparing, decode_sparing; /* in the cache */
};

static int measure_row(unsigned k, unsigned m, size_t size, uint64_t ms, struct row *row)
{
    struct bed b;
    int code = open_bed(&b, k, m, size);
    size_t bytes = b.shard_size * k; /* GB/s are of values */

    if (code != 0) return code;
    row->encode = bench_gb_s(encode, &b, bytes, ms);
    row->isal_encode = bench_gb_s(isal_encode, &b, bytes, ms);
    row->decode = bench_gb_s(decode, &b, bytes, ms);
    row->isal_decode = bench_gb_s(isal_decode, &b, bytes, ms);
    b.stripes = MEMORY_BYTES / (b.shard_size * (k + m));
    row->encode_memory = bench_gb_s(encode, &b, bytes, ms);
    row->decode_memory = bench_gb_s(decode, &b, bytes, ms);
    b.stripes = 1;
    sherd_ecc_spare_clock(b.code);
    row->encode_sparing = bench_gb_s(encode, &b, bytes, ms);
    row->decode_sparing = bench_gb_s(decode, &b, bytes, ms);
    close_bed(&b);
    return 0;
}

static void print_row(const struct bench_options *o, unsigned k, unsigned m, size_t size,
                      const struct row *r)
{
    if (o->json)
        printf("{\"workload\":\"codec\",\"code\":\"%u+%u\",\"value\":%zu,\"encode_gb_s\":%.3f,"
               "\"decode_gb_s\":%.3f,\"isal_encode_gb_s\":%.3f,\"isal_decode_gb_s\":%.3f,"
               "\"encode_memory_gb_s\":%.3f,\"decode_memory_gb_s\":%.3f,"
               "\"encode_sparing_gb_s\":%.3f,\"decode_sparing_gb_s\":%.3f}\n",
               k, m, size, r->encode, r->decode, r->isal_encode, r->isal_decode, r->encode_memory,
               r->decode_memory, r->encode_sparing, r->decode_sparing);
    else
        printf("%2u+%-2u %7zu KiB  %8.2f %8.2f   %8.2f %8.2f   %8.2f %8.2f   %8.2f %8.2f\n", k, m,
               size >> 10, r->encode, r->decode, r->isal_encode, r->isal_decode, r->encode_memory,
               r->decode_memory, r->encode_sparing, r->decode_sparing);
    fflush(stdout);
}

static int run_code(const struct bench_options *o, const char *text)
{
    bool only = bench_is_given(o, BENCH_VALUE);
    unsigned k = 0, m = 0;

    if (o->value_size == 0) return bench_fail(BENCH_USAGE, "--value must be at least 1");
    if (sherd_parse_code(text, &k, &m) != 0 || m == 0)
        return bench_fail(BENCH_USAGE,
                          "--code must be K+M with K and M of 1 or more, K + M at most 32, not "
                          "'%.60s'",
                          text);
    for (size_t i = 0; i < (only ? 1 : LEN(sizes)); i++) {
        size_t size = only ? (size_t)o->value_size : sizes[i];
        struct row r = {0};
        int code = measure_row(k, m, size, o->cell_ms, &r);
        if (code != 0) return code;
        print_row(o, k, m, size, &r);
    }
    return 0;
}

static int run(const struct bench_options *o)
{
    int code = 0;

    if (!o->json)
        puts("GB/s of values, one thread; decode: as many data shards lost as may be\n"
             "                      in the cache        ISA-L alone, there  from memory         "
             "sparing the clock\n"
             "code    value        encode   decode     encode   decode     encode   decode     "
             "encode   decode");
    if (o->code != NULL) return run_code(o, o->code);
    for (size_t i = 0; i < LEN(codes) && code == 0; i++)
        code = run_code(o, codes[i]);
    return code;
}

/* ---- What there is to reach ---- */

static void copy(void *context)
{
    struct bed *b = context;
    unsigned char *stripe = next(b);

    memcpy(stripe + b->k * b->shard_size, stripe, b->m * b->shard_size);
}

static void check(void *context)
{
    struct bed *b = context;

    b->sum = crc32_iscsi(next(b), (int)(b->k * b->shard_size), b->sum);
}

int bench_machine_print(const struct bench_options *o)
{
    struct bed b;
    int code = open_bed(&b, 4, 2, 1 << 20);
    size_t bytes = 4 * b.shard_size;
    double copied, checked, encoded;

    if (code != 0) return code;
    copied = bench_gb_s(copy, &b, bytes / 2, o->cell_ms);
    checked = bench_gb_s(check, &b, bytes, o->cell_ms);
    encoded = bench_gb_s(isal_encode, &b, bytes, o->cell_ms); /* as fast as it decodes */
    close_bed(&b);
    printf(o->json
               ? "{\"workload\":\"machine\",\"memcpy_gb_s\":%.3f,\"crc32c_gb_s\":%.3f,"
                 "\"isal_gb_s\":%.3f}\n"
               : "in the cache, one thread, GB/s: memcpy %.1f, CRC-32C %.1f, ISA-L at 4+2 %.1f\n",
           copied, checked, encoded);
    return 0;
}

const struct bench_command bench_codec = {
    .name = "codec",
    .summary = "the erasure code alone, beside ISA-L: encode and decode, GB/s",
    .help =
        "Where AVX-512 lowers the processor's clock, clients and servers do without it: that is\n"
        "'sparing the clock'. Elsewhere those columns measure the same as 'in the cache'.\n\n"
        "  sherd-bench codec\n"
        "  sherd-bench codec --code 4+2 --json\n",
    .options = BENCH_TAKES(CODE) | BENCH_TAKES(VALUE) | BENCH_TAKES(CELL),
    .run = run,
};
