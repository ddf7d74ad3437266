/* keys.h - the CURVE keys that the connecting side of a link needs. */
#ifndef SHERD_CLIENT_BASE_KEYS_H
#define SHERD_CLIENT_BASE_KEYS_H

#include <sherd/users.h>

struct sherd_keys {
    uint8_t public_key[SHERD_CURVE_KEY_SIZE], secret_key[SHERD_CURVE_KEY_SIZE];
    uint8_t cluster_key[SHERD_CURVE_KEY_SIZE]; /* the public key that every server presents */
};

#endif
