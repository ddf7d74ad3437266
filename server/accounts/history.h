/* history.h - answers the questions that need the stored blocks.
 *
 * An answer has a bounded size and takes a bounded time, so that budgets are still renewed while
 * somebody reads the whole ledger. */
#ifndef SHERD_SERVER_ACCOUNTS_HISTORY_H
#define SHERD_SERVER_ACCOUNTS_HISTORY_H

#include "coord/ledger/books.h"
#include "server/accounts/job.h"
#include "server/accounts/ledger_store.h"

/* BLOCKS. It needs no books, so that a damaged ledger can be exported too. It passes over blocks
 * that are missing, which the reader's verification then names. */
void sherd_history_answer_blocks(const struct sherd_ledger_store *store,
                                 struct sherd_account_job *job);

/* STATEMENT. A page ends with a whole block, so it may have a few more entries than the limit. */
void sherd_history_answer_statement(const struct sherd_ledger_store *store,
                                    const struct sherd_books *books, struct sherd_account_job *job);

#endif
