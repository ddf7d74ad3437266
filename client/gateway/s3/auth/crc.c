#include "client/gateway/s3/auth/crc.h"

#include <endian.h>
#include <pthread.h>
#include <string.h>

#ifdef __x86_64__
#include <immintrin.h>
#endif

enum { LANES = 8, LANE_BYTES = 16, STRIDE_BYTES = LANES * LANE_BYTES };

const struct s3_crc_model s3_crc32_model = {0xedb88320, 32};
const struct s3_crc_model s3_crc32c_model = {0x82f63b78, 32};
const struct s3_crc_model s3_crc64nvme_model = {0x9a6c9329ac4bc9b5, 64};

static pthread_once_t once = PTHREAD_ONCE_INIT;
static uint64_t tables[8][256];
static uint64_t by_lane[2], by_stride[2]; /* the factors that move a lane that far ahead */

/* Arithmetic modulo the polynomial */

static uint64_t one(const struct s3_crc_model *model) { return UINT64_C(1) << (model->bits - 1); }

static uint64_t multiply(const struct s3_crc_model *model, uint64_t a, uint64_t b)
{
    uint64_t product = 0;

    for (uint64_t term = one(model); term != 0; term >>= 1) {
        if (a & term) product ^= b;
        b = b >> 1 ^ (b & 1 ? model->polynomial : 0);
    }
    return product;
}

static uint64_t power(const struct s3_crc_model *model, uint64_t base, uint64_t exponent)
{
    uint64_t result = one(model);

    for (; exponent != 0; exponent >>= 1) {
        if (exponent & 1) result = multiply(model, result, base);
        base = multiply(model, base, base);
    }
    return result;
}

uint64_t s3_crc_combine(const struct s3_crc_model *model, uint64_t first, uint64_t second,
                        uint64_t second_size)
{
    return multiply(model, first, power(model, one(model) >> 8, second_size)) ^ second;
}

/* CRC-64/NVME */

/* A carry-less product of reflected numbers comes out multiplied by x, hence the - 1. */
static void make_factors(uint64_t out[2], uint64_t distance_bytes)
{
    const struct s3_crc_model *model = &s3_crc64nvme_model;

    out[0] = power(model, one(model) >> 1, 8 * distance_bytes + 64 - 1);
    out[1] = power(model, one(model) >> 1, 8 * distance_bytes - 1);
}

static void prepare(void)
{
    const struct s3_crc_model *model = &s3_crc64nvme_model;

    for (unsigned byte = 0; byte < 256; byte++) {
        uint64_t value = byte;

        for (unsigned i = 0; i < 8; i++)
            tables[i][byte] = value = multiply(model, value, one(model) >> 8);
    }
    make_factors(by_lane, LANE_BYTES);
    make_factors(by_stride, STRIDE_BYTES);
}

static uint64_t add_by_table(uint64_t state, const uint8_t *at, size_t size)
{
    for (; size >= 8; at += 8, size -= 8) {
        uint64_t word;

        memcpy(&word, at, sizeof(word));
        word = le64toh(word) ^ state;
        state = 0;
#pragma GCC unroll 8
        for (unsigned i = 0; i < 8; i++)
            state ^= tables[7 - i][word >> 8 * i & 0xff];
    }
    for (; size != 0; at++, size--)
        state = state >> 8 ^ tables[0][(state ^ *at) & 0xff];
    return state;
}

#ifdef __x86_64__
static __m128i load(const void *at) { return _mm_loadu_si128(at); }

__attribute__((target("pclmul"))) static __m128i fold(__m128i lane, __m128i factors, __m128i next)
{
    return _mm_clmulepi64_si128(lane, factors, 0x00) ^ _mm_clmulepi64_si128(lane, factors, 0x11) ^
           next;
}

/* Folds one or more strides into 16 bytes that have the same remainder. */
__attribute__((target("pclmul"))) static uint64_t add_by_folding(uint64_t state, const uint8_t *at,
                                                                 size_t size)
{
    __m128i lanes[LANES], factors = load(by_stride);

    for (size_t i = 0; i < LANES; i++)
        lanes[i] = load(at + i * LANE_BYTES);
    lanes[0] ^= _mm_cvtsi64_si128((long long)state);
    for (size_t done = STRIDE_BYTES; done < size; done += STRIDE_BYTES)
#pragma GCC unroll 8
        for (size_t i = 0; i < LANES; i++)
            lanes[i] = fold(lanes[i], factors, load(at + done + i * LANE_BYTES));

    __m128i sum = lanes[0];
    for (size_t i = 1; i < LANES; i++)
        sum = fold(sum, load(by_lane), lanes[i]);
    return add_by_table(0, (const uint8_t *)&sum, sizeof(sum));
}
#endif

uint64_t s3_crc64nvme(uint64_t crc, const void *data, size_t size)
{
    const uint8_t *at = data;
    uint64_t state = ~crc;

    pthread_once(&once, prepare);
#ifdef __x86_64__
    if (size >= STRIDE_BYTES && __builtin_cpu_supports("pclmul")) {
        size_t bulk = size - size % STRIDE_BYTES;

        state = add_by_folding(state, at, bulk);
        at += bulk;
        size -= bulk;
    }
#endif
    return ~add_by_table(state, at, size);
}
