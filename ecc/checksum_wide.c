#include "ecc/checksum_wide.h"

/* A value to be written is seldom in the cache: xxHash itself fetches too little ahead. */
#define XXH_PREFETCH_DIST 2048
#include "ecc/checksum_pieces.h"

uint64_t sherd_checksum_wide(const void *data, size_t size) { return XXH3_64bits(data, size); }

uint64_t sherd_checksum_wide_of_pieces(unsigned k, const void *const pieces[], size_t value_size)
{
    return xxh3_of_pieces(k, pieces, value_size);
}
