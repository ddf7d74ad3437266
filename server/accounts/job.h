/* job.h - one ACCOUNT request, on its way from the keeper to the accountant and back. */
#ifndef SHERD_SERVER_ACCOUNTS_JOB_H
#define SHERD_SERVER_ACCOUNTS_JOB_H

#include <bsd/sys/queue.h>
#include <zmq.h>

#include "coord/wire/account.h"
#include "server/access/rights.h"

struct sherd_account_job {
    STAILQ_ENTRY(sherd_account_job) link;

    /* Where the answer goes. Only the keeper looks at these. */
    zmq_msg_t identity;
    int connection;
    uint64_t session, request_id;
    uint8_t slot;

    struct sherd_rights rights;
    struct sherd_account_request request; /* borrows from `body` */

    enum sherd_outcome outcome;
    char why[256]; /* unless the outcome is OK */
    void *content; /* malloc'ed, if the outcome is OK */
    size_t content_size;

    uint8_t body[];
};

STAILQ_HEAD(sherd_account_jobs, sherd_account_job);

/* Copies the body. A malformed one gives a job whose outcome is not OK. NULL: no memory is left. */
struct sherd_account_job *sherd_account_job_new(struct sherd_bytes body,
                                                const struct sherd_rights *rights);
void sherd_account_job_free(struct sherd_account_job *job);

/* Sets the outcome and its sentence. It returns false, so that a check can end with it. */
__attribute__((format(printf, 3, 4))) bool sherd_account_job_fail(struct sherd_account_job *job,
                                                                  enum sherd_outcome outcome,
                                                                  const char *format, ...);

/* The same for an operation on the stored ledger that has ended with `outcome`. */
bool sherd_account_job_fail_storage(struct sherd_account_job *job, enum sherd_outcome outcome);

/* Makes `content` the answer, and takes it over. NULL means that no memory was left for it. */
void sherd_account_job_answer(struct sherd_account_job *job, void *content, size_t size);

#endif
