/* key_space.h - reads `ns` and `key` of an operation, which together name a key.
 *
 * Callers name a reserved key by SHERD_NS_RESERVED in `ns`. The library's own operations may
 * instead give the key as it is within its namespace, with its mark (coord/map/namespace.h). */
#ifndef SHERD_CLIENT_VALUE_KEY_SPACE_H
#define SHERD_CLIENT_VALUE_KEY_SPACE_H

#include <sherd/sherd.h>

#include "coord/map/namespace.h"

static_assert(SHERD_RESERVED_KEY_MAX == SHERD_RESERVED_BYTES_MAX, "one limit has two names");
static_assert(SHERD_KEY_PREFIX_BYTES + SHERD_RESERVED_MARK_BYTES + SHERD_RESERVED_KEY_MAX <=
                  SHERD_KEY_BYTES_MAX,
              "nodes take the longest reserved key");

static inline bool sherd_ns_is_reserved(uint32_t ns) { return (ns & SHERD_NS_RESERVED) != 0; }

/* The number of the namespace itself, or 0 for the client's own. */
static inline uint32_t sherd_ns_number(uint32_t ns) { return ns & ~SHERD_NS_RESERVED; }

/* Whether the key is a chunk, a decision record or reserved. The limit on values and the default
 * TTL of its namespace do not apply to it. The key must not be empty. */
static inline bool sherd_ns_key_is_own(uint32_t ns, struct sherd_bytes key)
{
    return sherd_ns_is_reserved(ns) || *(const uint8_t *)key.data == SHERD_OWN_KEY;
}

/* The `ns` that goes with sherd_key_of_caller(key), if the key is in the namespace `number`. */
static inline uint32_t sherd_ns_of_key(uint32_t number, struct sherd_bytes key)
{
    return sherd_key_is_reserved(key) ? number | SHERD_NS_RESERVED : number;
}

#endif
