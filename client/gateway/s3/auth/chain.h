/* chain.h - verifies the signed chunks of a body whose bytes another thread hashes.
 *
 * The body notes where each chunk ends. The hasher ends its SHA-256 at each of these cuts, and the
 * signatures are then checked in their order. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_CHAIN_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_CHAIN_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/s3/auth/signature.h"

/* So many may wait, which allows chunks of a kilobyte. Amazon demands eight. */
enum { S3_CUTS_MAX = 16384 };

struct s3_cut {
    uint64_t end; /* in the payload */
    uint8_t signature[S3_SHA256_SIZE], digest[S3_SHA256_SIZE];
};

/* Some bytes of the payload that are being hashed, with the cuts among them. */
struct s3_stretch {
    uint64_t at;
    struct s3_cut *cuts;
    size_t count;
};

/* All zero, it has no cuts. The body sets `signature`. */
struct s3_chain {
    struct s3_signature signature;
    struct gateway_buffer waiting, hashed; /* cuts */
    uint64_t at;
    bool is_broken; /* a signature does not match, or there was no memory to check it */
};

void s3_chain_fini(struct s3_chain *chain);

/* Returns false if too many cuts wait. */
bool s3_chain_add(struct s3_chain *chain, uint64_t end, const uint8_t signature[S3_SHA256_SIZE]);

/* Hands out the next `size` bytes. Verify them before the next are taken. */
struct s3_stretch s3_chain_take(struct s3_chain *chain, size_t size);
void s3_chain_verify(struct s3_chain *chain);

/* As s3_hash_add(), for the next bytes of a stretch. Any thread may call it. */
void s3_stretch_hash(struct s3_stretch *s, struct s3_hash *hash, const uint8_t *bytes, size_t size);

#endif
