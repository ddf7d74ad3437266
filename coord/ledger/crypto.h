/* crypto.h - the hash and the signatures of the ledger. They are passed in, because coord/ links no
 * library. Programs use those of sodium.h. */
#ifndef SHERD_COORD_LEDGER_CRYPTO_H
#define SHERD_COORD_LEDGER_CRYPTO_H

#include <sherd/base.h>
#include <stdint.h>

enum {
    SHERD_LEDGER_HASH_BYTES = 32,      /* SHA-256 */
    SHERD_LEDGER_KEY_BYTES = 32,       /* an Ed25519 public key */
    SHERD_LEDGER_SECRET_BYTES = 64,    /* libsodium's secret key */
    SHERD_LEDGER_SIGNATURE_BYTES = 64, /* Ed25519 */
};

struct sherd_ledger_keys {
    uint8_t key[SHERD_LEDGER_KEY_BYTES];
    uint8_t secret[SHERD_LEDGER_SECRET_BYTES];
};

struct sherd_ledger_crypto {
    void (*hash)(struct sherd_bytes message, uint8_t *hash);
    void (*sign)(struct sherd_bytes message, const uint8_t *secret, uint8_t *signature);
    bool (*verify)(struct sherd_bytes message, const uint8_t *key, const uint8_t *signature);
};

#endif
