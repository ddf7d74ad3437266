/* chain.h - the rules that link blocks: reading them into the books, and writing the next one.
 *
 * The key that signs block 0 is the authority. A later block is signed by the authority, or by a
 * node whose SIGNER entry, with the authority's certificate, is in that block or an earlier one.
 */
#ifndef SHERD_COORD_LEDGER_CHAIN_H
#define SHERD_COORD_LEDGER_CHAIN_H

#include "coord/ledger/block.h"
#include "coord/ledger/books.h"

/* Checks that `block` is exactly the next block, and applies it. After a fault the books may hold a
 * part of it, and must be rebuilt; books->blocks is still the height that failed. */
enum sherd_ledger_fault sherd_chain_accept(struct sherd_books *books, struct sherd_bytes block,
                                           const struct sherd_ledger_crypto *crypto);

/* What the reader of an export knows from elsewhere. Either may be NULL. */
struct sherd_chain_pins {
    const uint8_t *authority; /* its public key */
    const uint8_t *head;      /* the hash of a block that the chain must contain */
};

struct sherd_chain_verdict {
    enum sherd_ledger_fault fault;
    uint64_t height; /* of the first block at fault */
    size_t offset;   /* where the fault is in the export */
};

/* Reads a whole export into empty books, and stops at the first fault. */
struct sherd_chain_verdict sherd_chain_verify(struct sherd_books *books, struct sherd_bytes blocks,
                                              struct sherd_chain_pins pins,
                                              const struct sherd_ledger_crypto *crypto);

/* The next block, while it is written. Each entry changes the books at once, so the next entry can
 * depend on it. If the block is then not stored, the books must be rebuilt, or restored from a
 * copy. A draft without entries may simply be abandoned. The caller fills in the first five. */
struct sherd_draft {
    struct sherd_books *books;
    const struct sherd_ledger_crypto *crypto;
    const struct sherd_ledger_keys *keys; /* for block 0, the authority's */
    uint8_t *buffer;
    size_t capacity; /* SHERD_BLOCK_BYTES_MIN to SHERD_BLOCK_BYTES_MAX */

    struct sherd_block_header header;
    size_t entries_size;
    uint32_t entry_count;
};

/* A time before that of the newest block is raised to it. `cluster` counts only for block 0. */
void sherd_draft_begin(struct sherd_draft *draft, uint64_t cluster, uint64_t time_ms);
/* A fault changes neither the draft nor the books. A transfer of 0 is left out, and is no fault. */
enum sherd_ledger_fault sherd_draft_add(struct sherd_draft *draft,
                                        const struct sherd_ledger_entry *entry);
/* Signs the block and makes it the head of the books. Fails if the keys may not sign. */
enum sherd_ledger_fault sherd_draft_seal(struct sherd_draft *draft, struct sherd_bytes *block);

#endif
