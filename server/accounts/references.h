/* references.h - makes a payment with a reference count once, however much later it is repeated.
 *
 * The books remember only recent commands. So before such a payment is entered, a record says in
 * which block it is going to be. A repetition then has only that block to look at. */
#ifndef SHERD_SERVER_ACCOUNTS_REFERENCES_H
#define SHERD_SERVER_ACCOUNTS_REFERENCES_H

#include "server/accounts/job.h"
#include "server/accounts/journal.h"

/* Replaces the command's id by one that its tenant and reference determine, and sets *is_paid if
 * the ledger has that payment. Otherwise the payment must go into the very next block. After false
 * the job says why. */
bool sherd_references_claim(struct sherd_journal *journal, struct sherd_account_job *job,
                            bool *is_paid);

#endif
