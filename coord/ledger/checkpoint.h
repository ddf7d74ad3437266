/* checkpoint.h - the books as bytes, so that a new accountant need not read every block.
 *
 * A checkpoint is only a shortcut: it is no part of the chain, and verification never uses one. Its
 * hash detects damage, not forgery, so it must be kept where only servers can write.
 */
#ifndef SHERD_COORD_LEDGER_CHECKPOINT_H
#define SHERD_COORD_LEDGER_CHECKPOINT_H

#include "coord/ledger/books.h"

/* The space that sherd_checkpoint_write() may need for these books. */
size_t sherd_checkpoint_bound(const struct sherd_books *books);
/* Returns the size. */
size_t sherd_checkpoint_write(const struct sherd_books *books,
                              const struct sherd_ledger_crypto *crypto, uint8_t *out);
/* Fills empty books. After false they must be zeroed again. */
bool sherd_checkpoint_read(struct sherd_books *books, const struct sherd_ledger_crypto *crypto,
                           struct sherd_bytes in);

#endif
