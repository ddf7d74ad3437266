/* sodium.h - the ledger's cryptography from libsodium, for programs that link it. No file of coord/
 * includes this header. crypto_sign_seed_keypair(keys.key, keys.secret, seed) makes the keys. */
#ifndef SHERD_COORD_LEDGER_SODIUM_H
#define SHERD_COORD_LEDGER_SODIUM_H

#include "coord/ledger/crypto.h"

#include <sodium.h>

static inline void sherd_ledger_sodium_hash(struct sherd_bytes message, uint8_t *hash)
{
    crypto_hash_sha256(hash, message.data, message.size);
}

static inline void sherd_ledger_sodium_sign(struct sherd_bytes message, const uint8_t *secret,
                                            uint8_t *signature)
{
    crypto_sign_detached(signature, NULL, message.data, message.size, secret);
}

static inline bool sherd_ledger_sodium_verify(struct sherd_bytes message, const uint8_t *key,
                                              const uint8_t *signature)
{
    return crypto_sign_verify_detached(signature, message.data, message.size, key) == 0;
}

static inline const struct sherd_ledger_crypto *sherd_ledger_sodium(void)
{
    static const struct sherd_ledger_crypto crypto = {
        sherd_ledger_sodium_hash, sherd_ledger_sodium_sign, sherd_ledger_sodium_verify};

    return &crypto;
}

#endif
