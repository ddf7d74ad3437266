/* journal.h - the books of the stored ledger, and the writing of its next block.
 *
 * `books` change only by blocks that are stored. A draft works on a copy of them, so it can also be
 * abandoned, or used to see what the books would become. Of two accountants that write the same
 * height only one succeeds, and the other must load the ledger again.
 *
 * Each load makes a new signing key, which never leaves this process. The first block after it has
 * the authority's certificate for that key. */
#ifndef SHERD_SERVER_ACCOUNTS_JOURNAL_H
#define SHERD_SERVER_ACCOUNTS_JOURNAL_H

#include "coord/ledger/chain.h"
#include "server/accounts/ledger_store.h"

struct sherd_journal {
    const struct sherd_ledger_store *store;
    uint16_t node; /* the accountant's */

    bool is_loaded;
    bool is_being_restored; /* by the last load */
    struct sherd_books *books;
    struct sherd_draft draft;
    struct sherd_ledger_keys authority, own;
    uint64_t checkpoint_blocks; /* how many blocks the newest checkpoint covers */
    char damage[160];           /* what the last load found wrong, or empty */
};

/* Returns 0 or -ENOMEM. Call sherd_journal_fini() in every case. */
int sherd_journal_init(struct sherd_journal *j, const struct sherd_ledger_store *store,
                       uint16_t node);
void sherd_journal_fini(struct sherd_journal *j);

/* Reads the checkpoint and the blocks after it. LOST: the ledger is damaged, as `damage` says, or
 * is being restored. */
enum sherd_outcome sherd_journal_load(struct sherd_journal *j);

/* From the first of these calls to the last, no accountant loads the ledger, except by the second.
 * So none continues a ledger of which only a part is there, or that is still another cluster's. */
enum sherd_outcome sherd_journal_begin_restore(struct sherd_journal *j);
enum sherd_outcome sherd_journal_load_restored(struct sherd_journal *j);
enum sherd_outcome sherd_journal_end_restore(struct sherd_journal *j);

/* Empties the books, for a cluster that has no ledger. */
void sherd_journal_forget(struct sherd_journal *j);

/* Whether a block is due even if nothing happens. Until it is stored, a block of an earlier
 * accountant, or one whose outcome was uncertain, could still join the ledger unnoticed. */
bool sherd_journal_owes_block(const struct sherd_journal *j);

/* Starts the draft of the next block, and abandons any earlier one. */
struct sherd_draft *sherd_journal_begin(struct sherd_journal *j);

/* Signs and stores the draft, unless it is empty. After CONFLICT the journal is not loaded. */
enum sherd_outcome sherd_journal_commit(struct sherd_journal *j);

#endif
