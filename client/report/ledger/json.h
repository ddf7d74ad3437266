/* json.h - blocks and books as JSON, for the command line and the gateway. docs/ledger.md has the
 * members. Each function returns a new reference, or NULL if memory runs out. */
#ifndef SHERD_CLIENT_REPORT_LEDGER_JSON_H
#define SHERD_CLIENT_REPORT_LEDGER_JSON_H

#include <jansson.h>

#include "coord/ledger/block.h"
#include "coord/ledger/books.h"

/* The block at the start of `bytes`; sherd_block_next() steps through several. Its member "intact"
 * says whether it is well-formed and matches its own signature. Bytes that are no block at all give
 * an object with only that member. */
json_t *sherd_ledger_block_json(struct sherd_bytes bytes);

/* The head of the chain, and all accounts. */
json_t *sherd_ledger_books_json(const struct sherd_books *books);

#endif
