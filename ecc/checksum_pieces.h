/* checksum_pieces.h - XXH3 over pieces; inline, so that checksum_wide.c gets it with AVX2. */
#ifndef SHERD_ECC_CHECKSUM_PIECES_H
#define SHERD_ECC_CHECKSUM_PIECES_H

#include <sherd/ecc.h>

#define XXH_INLINE_ALL /* all of xxHash is in the header: nothing to link */
#include <xxhash.h>

static inline uint64_t xxh3_of_pieces(unsigned k, const void *const pieces[], size_t value_size)
{
    size_t shard_size = sherd_ecc_shard_size(k, value_size);
    XXH3_state_t state;

    XXH3_INITSTATE(&state);
    XXH3_64bits_reset(&state);
    for (size_t left = value_size; left > 0; pieces++) {
        size_t size = left < shard_size ? left : shard_size;
        XXH3_64bits_update(&state, *pieces, size);
        left -= size;
    }
    return XXH3_64bits_digest(&state);
}

#endif
