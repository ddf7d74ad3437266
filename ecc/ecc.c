/* ecc.c - Reed-Solomon on ISA-L: the only file that includes its erasure code.
 *
 * Outside, sizes are size_t and inputs are const; the casts ISA-L needs are all in here. */
#include <errno.h>
#include <isa-l/erasure_code.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <string.h>

#include "ecc/plan.h"
#include "ecc/sanitizer.h"
#include "ecc/split.h"

#define SLOTS_MAX  SHERD_ECC_SLOTS_MAX
#define TABLE_SIZE 32 /* what ISA-L makes of one coefficient */

/* Bytes of each shard a call of ISA-L sees. It counts them in an int, and reads all sources again
 * for each few outputs: those of one chunk are still in the cache (16+16, 1 MiB: 25 % faster). */
enum { CHUNK_MAX = 32 * 1024 };

struct sherd_ecc {
    unsigned k, m;
    __typeof__(ec_encode_data) *kernel; /* ISA-L's choice, or its AVX2 */
    struct sherd_plans plans;
    unsigned char matrix[SLOTS_MAX * SLOTS_MAX]; /* row i makes shard i from the k pieces */
    unsigned char tables[];                      /* m * k to encode, then those of the plans */
};

/* ISA-L only reads its inputs but declares them writable. */
static unsigned char *writable(const void *p)
{
    union {
        const void *in;
        unsigned char *out;
    } u = {.in = p};

    return u.out;
}

/* A product of matrix and shards: each output is a linear combination of the k sources. Only what
 * is in use is filled in: for shards of 1 KiB clearing the rest takes a tenth of the time. */
struct product {
    unsigned k, rows;
    const unsigned char *table; /* rows * k coefficients, row by row */
    unsigned char *sources[SLOTS_MAX];
    unsigned char *outputs[SLOTS_MAX];
};

static void advance(struct product *p, size_t size)
{
    for (unsigned i = 0; i < p->k; i++)
        p->sources[i] += size;
    for (unsigned i = 0; i < p->rows; i++)
        p->outputs[i] += size;
}

#ifdef __x86_64__
__attribute__((target("avx"))) static void clear_upper_halves(void) { __builtin_ia32_vzeroupper(); }
#endif

/* ISA-L 2.30 leaves the upper halves of the AVX registers in use. Some processors then take 100 ns
 * over the next SSE instruction (Intel's Optimization Reference Manual, "Mixing AVX Code with SSE
 * Code"). */
static inline void multiply_chunk(const struct sherd_ecc *e, struct product *p, size_t size)
{
    sherd_ecc_show_sanitizer(p->sources, p->k, size);
    sherd_ecc_show_sanitizer(p->outputs, p->rows, size);
    e->kernel((int)size, (int)p->k, (int)p->rows, writable(p->table), p->sources, p->outputs);
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx")) clear_upper_halves();
#endif
}

/* Computes the next bytes of every output. Returns how many the pointers have not moved on by:
 * only join goes on from there, and to move them takes small shards a twentieth of the time; so
 * does not to inline this and choose(). */
static inline size_t multiply(const struct sherd_ecc *e, struct product *p, size_t size)
{
    if (p->rows == 0 || size == 0) return size;
    for (; size > CHUNK_MAX; size -= CHUNK_MAX) {
        multiply_chunk(e, p, CHUNK_MAX);
        advance(p, CHUNK_MAX);
    }
    multiply_chunk(e, p, size);
    return size;
}

static size_t table_size(unsigned k, unsigned rows) { return (size_t)k * rows * TABLE_SIZE; }

/* Cauchy: any k rows can be inverted (Blömer et al. 1995, section 3). For k = 1 its parity rows are
 * distinct constants; ones have the same property and make every shard a plain copy. */
static void make_matrix(struct sherd_ecc *e)
{
    if (e->k == 1)
        memset(e->matrix, 1, e->m + 1);
    else
        gf_gen_cauchy1_matrix(e->matrix, (int)(e->k + e->m), (int)e->k);
}

int sherd_ecc_new(unsigned k, unsigned m, struct sherd_ecc **out)
{
    size_t encode_size, plan_size;
    struct sherd_ecc *e;

    *out = NULL;
    if (k == 0 || k > SLOTS_MAX || m > SLOTS_MAX - k) return -EINVAL;
    encode_size = table_size(k, m);
    plan_size = table_size(k, k < m ? k : m); /* nobody decodes more than is, or may be, missing */
    e = calloc(1, sizeof(*e) + encode_size + SHERD_PLANS_MAX * plan_size);
    if (e == NULL) return -ENOMEM;

    e->k = k;
    e->m = m;
    e->kernel = ec_encode_data;
    make_matrix(e);
    if (m != 0) ec_init_tables((int)k, (int)m, e->matrix + (size_t)k * k, e->tables);
    sherd_plans_init(&e->plans, e->tables + encode_size, plan_size);
    *out = e;
    return 0;
}

void sherd_ecc_free(struct sherd_ecc *e) { free(e); }

/* The Xeons named here keep a core at a lower clock for a while after an instruction of 512 bits
 * (Gottschlag et al., "Automatic Core Specialization for AVX-512 Applications", SYSTOR 2020); later
 * ones hardly do. A hypervisor may give any name, and with GFNI an ISA-L after 2.30 makes tables of
 * another form, which its AVX2 cannot use. */
void sherd_ecc_spare_clock(struct sherd_ecc *e)
{
#ifdef __x86_64__
    /* GCOVR_EXCL_START: which of these lines run depends on the processor */
    if ((__builtin_cpu_is("skylake-avx512") || __builtin_cpu_is("cascadelake") ||
         __builtin_cpu_is("cooperlake")) &&
        __builtin_cpu_supports("avx2") && !__builtin_cpu_supports("gfni"))
        e->kernel = ec_encode_data_avx2;
        /* GCOVR_EXCL_STOP */
#else
    (void)e;
#endif
}

unsigned sherd_ecc_k(const struct sherd_ecc *e) { return e->k; }

unsigned sherd_ecc_m(const struct sherd_ecc *e) { return e->m; }

void sherd_ecc_encode(const struct sherd_ecc *e, size_t shard_size, const void *const data[],
                      void *const parity[])
{
    struct product p;

    p.k = e->k;
    p.rows = e->m;
    p.table = e->tables;
    for (unsigned i = 0; i < e->k; i++)
        p.sources[i] = writable(data[i]);
    for (unsigned i = 0; i < e->m; i++)
        p.outputs[i] = parity[i];
    multiply(e, &p, shard_size);
}

/* Makes k of the given shards the sources, but none of the slots in `except`; *slots says which.
 * Data before parity: the more data shards, the more coefficients are 0 or 1 and the fewer patterns
 * fill the cache. Without an index, as a value of 4 KiB feels each instruction of this loop. */
static inline int choose(const struct sherd_ecc *e, const void *const shards[], uint32_t except,
                         struct product *p, uint32_t *slots)
{
    unsigned char **source = p->sources, **end = source + e->k;
    unsigned spare = e->m; /* may be passed over: so no more than k + m are looked at */

    p->k = e->k;
    *slots = 0;
    for (uint32_t bit = 1; source < end; shards++, bit <<= 1) {
        if ((bit & except) == 0 && *shards != NULL) {
            *slots |= bit;
            *source++ = writable(*shards);
        } else if (spare-- == 0) {
            return -ENODATA;
        }
    }
    return 0;
}

/* How the k pieces make the shard of `slot`: k coefficients. */
static const unsigned char *row_of(const struct sherd_ecc *e, int slot)
{
    return e->matrix + (size_t)slot * e->k;
}

/* Invert the rows that made the sources, and the sources give back the pieces; times the row of a
 * wanted shard, they give that shard. */
static void make_plan(const struct sherd_ecc *e, uint32_t sources, uint32_t wanted,
                      unsigned char *table)
{
    unsigned char made[SLOTS_MAX * SLOTS_MAX], inverse[SLOTS_MAX * SLOTS_MAX];
    unsigned char rows[SLOTS_MAX * SLOTS_MAX] = {0}, *row = rows;
    size_t k = e->k, at = 0;
    int count = __builtin_popcount(wanted);

    for (; sources != 0; sources &= sources - 1)
        memcpy(made + k * at++, row_of(e, __builtin_ctz(sources)), k);
    if (gf_invert_matrix(made, inverse, (int)k) != 0) abort(); /* no Cauchy matrix then */
    for (; wanted != 0; wanted &= wanted - 1, row += k) {
        const unsigned char *wants = row_of(e, __builtin_ctz(wanted));
        for (size_t i = 0; i < k * k; i++)
            row[i % k] ^= gf_mul(wants[i / k], inverse[i]);
    }
    ec_init_tables((int)k, count, rows, table);
}

/* Finds the table for what was chosen: as many rows as `wanted` has slots, in their order. */
static inline void load_plan(struct sherd_ecc *e, uint32_t sources, uint32_t wanted,
                             struct product *p)
{
    int fresh;
    unsigned char *table = sherd_plans_find(&e->plans, sources, wanted, &fresh);

    if (fresh) make_plan(e, sources, wanted, table);
    p->table = table;
}

int sherd_ecc_decode(struct sherd_ecc *e, size_t shard_size, const void *const shards[],
                     void *const out_data[])
{
    uint32_t sources, wanted = 0, data_slots = UINT32_MAX >> (32 - e->k);
    struct product p;
    int rc = choose(e, shards, 0, &p, &sources);

    if (rc < 0) return rc;
    p.rows = 0;
    /* Data is chosen first: what is no source is lost. */
    for (uint32_t lost = ~sources & data_slots; lost != 0; lost &= lost - 1) {
        int i = __builtin_ctz(lost);
        if (out_data[i] == NULL) continue;
        wanted |= lost & -lost;
        p.outputs[p.rows++] = out_data[i];
    }
    if (wanted == 0) return 0;
    load_plan(e, sources, wanted, &p);
    multiply(e, &p, shard_size);
    return 0;
}

int sherd_ecc_rebuild(struct sherd_ecc *e, size_t shard_size, const void *const shards[],
                      unsigned slot, void *out)
{
    struct product p;
    uint32_t sources;
    int rc;

    if (slot >= e->k + e->m) return -EINVAL;
    rc = choose(e, shards, 1u << slot, &p, &sources);
    if (rc < 0) return rc;
    load_plan(e, sources, 1u << slot, &p);
    p.rows = 1;
    p.outputs[0] = out;
    multiply(e, &p, shard_size);
    return 0;
}

int sherd_ecc_join(struct sherd_ecc *e, const void *const shards[], size_t value_size, void *value)
{
    struct sherd_split s = sherd_split_of(e->k, value_size);
    uint32_t sources, wanted = 0;
    struct product p;
    int rc = choose(e, shards, 0, &p, &sources);

    if (rc < 0) return rc;
    p.rows = 0;
    for (unsigned i = 0; i < s.whole + (s.rest != 0); i++) {
        unsigned char *place = (unsigned char *)value + i * s.shard_size;
        if (shards[i] == NULL) {
            wanted |= 1u << i;
            p.outputs[p.rows++] = place;
        } else if (shards[i] != place) {
            memcpy(place, shards[i], i < s.whole ? s.shard_size : s.rest);
        }
    }
    if (wanted == 0) return 0;
    load_plan(e, sources, wanted, &p);
    /* A piece cut short is the last output, hence the last row of the table: decode as far as it
     * goes, then go on without it. That needs no scratch. */
    if (s.rest != 0 && (wanted >> s.whole) != 0) {
        size_t left = multiply(e, &p, s.rest);
        advance(&p, left);
        p.rows--;
        multiply(e, &p, s.shard_size - s.rest);
    } else {
        multiply(e, &p, s.shard_size);
    }
    return 0;
}

struct sherd_ecc_plan_counts sherd_ecc_plan_counts(const struct sherd_ecc *e)
{
    return (struct sherd_ecc_plan_counts){
        .hits = e->plans.hits,
        .misses = e->plans.turn - e->plans.hits,
    };
}
