/* checksum.c - CRC-32C for shards, XXH3 for whole values, SipHash for keys. */
#include <endian.h>
#include <isa-l/crc.h>
#include <sherd/ecc.h>
#include <sodium/crypto_shorthash_siphash24.h>

#include "ecc/checksum_pieces.h"
#include "ecc/sanitizer.h"

#define CRC_CHUNK ((size_t)1 << 30) /* ISA-L counts bytes in an int */

uint32_t sherd_crc32c_extend(uint32_t before, const void *data, size_t size)
{
    /* ISA-L only reads its input but declares it writable. */
    union {
        const void *in;
        unsigned char *out;
    } bytes = {.in = data};
    uint32_t crc = ~before; /* RFC 3720 inverts before and after, crc32_iscsi does neither */

    sherd_ecc_show_sanitizer(&bytes.out, 1, size);
    for (size_t done = 0; done < size;) {
        size_t chunk = size - done < CRC_CHUNK ? size - done : CRC_CHUNK;
        crc = crc32_iscsi(bytes.out + done, (int)chunk, crc);
        done += chunk;
    }
    return ~crc;
}

uint32_t sherd_crc32c(const void *data, size_t size) { return sherd_crc32c_extend(0, data, size); }

#ifdef SHERD_CHECKSUM_WIDE
#include "ecc/checksum_wide.h"

enum { WIDE_MIN = 1024 }; /* below, there is nothing to win */

static int is_wide(size_t size) { return size >= WIDE_MIN && __builtin_cpu_supports("avx2"); }
#endif

uint64_t sherd_checksum(const void *data, size_t size)
{
#ifdef SHERD_CHECKSUM_WIDE
    if (is_wide(size)) return sherd_checksum_wide(data, size);
#endif
    return XXH3_64bits(data, size);
}

uint64_t sherd_checksum_of_pieces(unsigned k, const void *const pieces[], size_t value_size)
{
#ifdef SHERD_CHECKSUM_WIDE
    if (is_wide(value_size)) return sherd_checksum_wide_of_pieces(k, pieces, value_size);
#endif
    return xxh3_of_pieces(k, pieces, value_size);
}

/* SipHash's key is the seed, and then the bytes 8 to 15. It needs no sodium_init(). */
uint64_t sherd_hash_key(uint64_t seed, const void *key, size_t size)
{
    const uint64_t secret[] = {htole64(seed), htole64(0x0f0e0d0c0b0a0908)};
    uint64_t hash;

    crypto_shorthash_siphash24((unsigned char *)&hash, key, size, (const unsigned char *)secret);
    return le64toh(hash);
}
