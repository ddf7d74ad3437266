/* block.h - one signed block of the ledger, as bytes: a header, entries and a signature.
 *
 * A block's hash covers its header and entries, and the signature covers the hash. A block states
 * its own size, so an export is simply the blocks one after another. This module does not know
 * whether a block belongs to a chain; chain.h does.
 */
#ifndef SHERD_COORD_LEDGER_BLOCK_H
#define SHERD_COORD_LEDGER_BLOCK_H

#include "coord/base/bytes.h"
#include "coord/ledger/entry.h"

enum {
    SHERD_BLOCK_HEADER_BYTES = 96,
    SHERD_BLOCK_BYTES_MIN = SHERD_BLOCK_HEADER_BYTES + SHERD_LEDGER_SIGNATURE_BYTES,
    SHERD_BLOCK_BYTES_MAX = SHERD_VALUE_BYTES_MAX,
};

struct sherd_block_header {
    uint64_t cluster;
    uint64_t height; /* the first block has 0 */
    uint64_t time_ms;
    uint8_t previous[SHERD_LEDGER_HASH_BYTES]; /* zero in the first block */
    uint8_t signer[SHERD_LEDGER_KEY_BYTES];
};

struct sherd_block {
    struct sherd_block_header header;
    struct sherd_bytes bytes;   /* all of it */
    struct sherd_bytes entries; /* for sherd_bytes_read() and sherd_ledger_entry_take() */
};

/* Reads the block at the start of `in`, and borrows from it. False if no whole block is there. */
bool sherd_block_parse(struct sherd_bytes in, struct sherd_block *block);
/* The same, and moves `rest` past the block. */
bool sherd_block_next(struct sherd_bytes *rest, struct sherd_block *block);
void sherd_block_hash(const struct sherd_block *block, const struct sherd_ledger_crypto *crypto,
                      uint8_t hash[SHERD_LEDGER_HASH_BYTES]);
/* True if the key in the header signed `hash`, the block's hash. */
bool sherd_block_is_signed(const struct sherd_block *block,
                           const struct sherd_ledger_crypto *crypto,
                           const uint8_t hash[SHERD_LEDGER_HASH_BYTES]);

/* Completes a block whose entries lie at out + SHERD_BLOCK_HEADER_BYTES, and returns its size. */
size_t sherd_block_seal(uint8_t *out, size_t entries_size, const struct sherd_block_header *header,
                        const struct sherd_ledger_crypto *crypto, const uint8_t *secret);

/* Fills in signer->certificate: the authority's signature of the node, the key and the block's
 * place in the chain. It is valid only in that block, so a key that was replaced cannot use it
 * again. */
void sherd_block_certify(struct sherd_ledger_signer *signer,
                         const struct sherd_block_header *header,
                         const struct sherd_ledger_crypto *crypto, const uint8_t *authority_secret);
bool sherd_block_is_certified(const struct sherd_ledger_signer *signer,
                              const struct sherd_block_header *header,
                              const struct sherd_ledger_crypto *crypto, const uint8_t *authority);

#endif
