#include "server/accounts/job.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "coord/base/bytes.h"

struct sherd_account_job *sherd_account_job_new(struct sherd_bytes body,
                                                const struct sherd_rights *rights)
{
    struct sherd_account_job *job = calloc(1, sizeof(*job) + body.size);

    if (!job) return NULL;
    zmq_msg_init(&job->identity);
    job->rights = *rights;
    sherd_bytes_put(job->body, body);
    if (sherd_account_request_decode((struct sherd_bytes){job->body, body.size}, &job->request) < 0)
        sherd_account_job_fail(job, SHERD_BAD_ARGUMENT, "the request is malformed");
    return job;
}

void sherd_account_job_free(struct sherd_account_job *job)
{
    zmq_msg_close(&job->identity);
    free(job->content);
    free(job);
}

bool sherd_account_job_fail(struct sherd_account_job *job, enum sherd_outcome outcome,
                            const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(job->why, sizeof(job->why), format, arguments);
    va_end(arguments);
    /* The sentence may quote the request, and ends up in terminals and in JSON. */
    for (char *c = job->why; *c != '\0'; c++)
        if (!isascii(*c) || !isprint(*c)) *c = '?';
    job->outcome = outcome;
    return false;
}

bool sherd_account_job_fail_storage(struct sherd_account_job *job, enum sherd_outcome outcome)
{
    switch (outcome) {
    case SHERD_UNCERTAIN:
        return sherd_account_job_fail(job, outcome, "the ledger may or may not have the command");
    case SHERD_CONFLICT:
        return sherd_account_job_fail(job, SHERD_TIMEOUT, "the accountant is reading the ledger");
    case SHERD_FULL:
        return sherd_account_job_fail(job, outcome, "the nodes have no space left for the ledger");
    case SHERD_LOST:
        return sherd_account_job_fail(job, outcome,
                                      "the ledger is damaged; `sherd ledger verify` says where, "
                                      "and `sherd accounting off` lets tenants write again");
    default:
        return sherd_account_job_fail(job, SHERD_NO_QUORUM, "the ledger is out of reach: %s",
                                      sherd_outcome_text(outcome));
    }
}

void sherd_account_job_answer(struct sherd_account_job *job, void *content, size_t size)
{
    job->content = content;
    job->content_size = size;
    if (!content) sherd_account_job_fail(job, SHERD_UNCERTAIN, "the accountant has no memory left");
}
