#include "ecc/checksum_wide.h"

/* A value to be written is seldom in the cache: xxHash itself fetches too little ahead. */
#define XXH_PREFETCH_DIST 2048
#define XXH_INLINE_ALL    /* with this file's compile options */
#include <xxhash.h>

uint64_t sherd_checksum_wide(const void *data, size_t size) { return XXH3_64bits(data, size); }
