#include "client/gateway/s3/auth/md5_lanes.h"

#include <assert.h>
#include <string.h>

/* A word of each lane. They are passed by address, since their ABI differs between processors. */
typedef uint32_t words [[gnu::vector_size(4 * S3_MD5_LANES)]];

#define INLINE [[gnu::always_inline]] static inline

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "words are loaded as they lie");

/* The first 32 bits behind the point of |sin(i + 1)|. */
static const uint32_t SINES[64] = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391,
};

/* Of each round: the rotations, and which word of the block its step i takes. */
static const struct {
    uint8_t bits[4], first, stride;
} ROUNDS[4] = {
    {{7, 12, 17, 22}, 0, 1},
    {{5, 9, 14, 20},  1, 5},
    {{4, 11, 16, 23}, 5, 3},
    {{6, 10, 15, 21}, 0, 7},
};

/* Turns eight words of each lane into eight vectors with one word of all lanes. */
INLINE void load(const uint8_t *const data[], size_t at, words out[8])
{
    words rows[8], pairs[8], fours[8];

#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++)
        memcpy(&rows[i], data[i] + at, sizeof(words));
#pragma GCC unroll 4
    for (unsigned i = 0; i < 8; i += 2) {
        pairs[i] = __builtin_shufflevector(rows[i], rows[i + 1], 0, 8, 1, 9, 4, 12, 5, 13);
        pairs[i + 1] = __builtin_shufflevector(rows[i], rows[i + 1], 2, 10, 3, 11, 6, 14, 7, 15);
    }
#pragma GCC unroll 4
    for (unsigned i = 0; i < 8; i += 2) {
        const words *low = &pairs[i / 4 * 4 + i / 2 % 2], *high = low + 2;

        fours[i] = __builtin_shufflevector(*low, *high, 0, 1, 8, 9, 4, 5, 12, 13);
        fours[i + 1] = __builtin_shufflevector(*low, *high, 2, 3, 10, 11, 6, 7, 14, 15);
    }
#pragma GCC unroll 4
    for (unsigned i = 0; i < 4; i++) {
        out[i] = __builtin_shufflevector(fours[i], fours[i + 4], 0, 1, 2, 3, 8, 9, 10, 11);
        out[i + 4] = __builtin_shufflevector(fours[i], fours[i + 4], 4, 5, 6, 7, 12, 13, 14, 15);
    }
}

INLINE void compress(words state[4], const words block[16])
{
    words a = state[0], b = state[1], c = state[2], d = state[3];

#pragma GCC unroll 64
    for (unsigned i = 0; i < 64; i++) {
        unsigned round = i / 16, bits = ROUNDS[round].bits[i % 4];
        words sum = a + SINES[i] + block[(ROUNDS[round].first + i * ROUNDS[round].stride) % 16];

        switch (round) {
        case 0: sum += d ^ (b & (c ^ d)); break;
        case 1: sum += c ^ (d & (b ^ c)); break;
        case 2: sum += b ^ c ^ d; break;
        default: sum += c ^ (b | ~d);
        }
        a = d;
        d = c;
        c = b;
        b += sum << bits | sum >> (32 - bits);
    }
    state[0] += a;
    state[1] += b;
    state[2] += c;
    state[3] += d;
}

INLINE void add(words state[4], const uint8_t *const data[], size_t size)
{
    for (size_t at = 0; at < size; at += MD5_CBLOCK) {
        words block[16];

        load(data, at, block);
        load(data, at + sizeof(words), block + 8);
        compress(state, block);
    }
}

#ifdef __x86_64__
/* It has rotations, and any logic of three inputs, as single instructions. */
[[gnu::target("avx512vl")]] static void add_avx512(words state[4], const uint8_t *const data[],
                                                   size_t size)
{
    add(state, data, size);
}

[[gnu::target("avx2")]] static void add_avx2(words state[4], const uint8_t *const data[],
                                             size_t size)
{
    add(state, data, size);
}
#endif

static void add_fastest(words state[4], const uint8_t *const data[], size_t size)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx512vl"))
        add_avx512(state, data, size);
    else if (__builtin_cpu_supports("avx2"))
        add_avx2(state, data, size);
    else
#endif
        add(state, data, size);
}

void s3_md5_add_lanes(struct s3_hash *const hashes[], const uint8_t *const data[], unsigned count,
                      size_t size)
{
    alignas(sizeof(words)) words state[4] = {};
    const uint8_t *sources[S3_MD5_LANES];

    assert(count >= 1 && count <= S3_MD5_LANES && size % MD5_CBLOCK == 0);
    if (count == 1) {
        s3_hash_add(hashes[0], data[0], size);
        return;
    }
    for (unsigned i = 0; i < S3_MD5_LANES; i++) {
        const MD5_CTX *md5 = &hashes[i % count]->md5;

        assert(md5->num == 0);
        sources[i] = data[i % count];
        state[0][i] = md5->A;
        state[1][i] = md5->B;
        state[2][i] = md5->C;
        state[3][i] = md5->D;
    }
    add_fastest(state, sources, size);
    for (unsigned i = 0; i < count; i++) {
        MD5_CTX *md5 = &hashes[i]->md5;
        uint64_t bits = ((uint64_t)md5->Nh << 32 | md5->Nl) + (uint64_t)size * 8;

        *md5 = (MD5_CTX){.A = state[0][i],
                         .B = state[1][i],
                         .C = state[2][i],
                         .D = state[3][i],
                         .Nl = (uint32_t)bits,
                         .Nh = (uint32_t)(bits >> 32)};
    }
}
