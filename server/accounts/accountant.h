/* accountant.h - keeps the books, in a thread beside the keeper's (docs/accountant.md).
 *
 * While accounting is on, it reads the nodes' meters and renews their budgets once a second, and
 * enters the use in the ledger. It answers the jobs on its desk one at a time. While accounting is
 * off it sleeps until there is a job, and without a ledger it has no client either. */
#ifndef SHERD_SERVER_ACCOUNTS_ACCOUNTANT_H
#define SHERD_SERVER_ACCOUNTS_ACCOUNTANT_H

#include "server/access/access.h"
#include "server/accounts/desk.h"

struct sherd_accountant;

/* All of it must outlive the accountant. */
struct sherd_accountant_config {
    struct sherd_desk *desk;
    struct sherd_access *access;
    void *zmq_context;
    const char *keeper_endpoint;
    uint16_t node;
};

/* Returns 0 or -ENOMEM. */
int sherd_accountant_new(const struct sherd_accountant_config *config,
                         struct sherd_accountant **out);

/* The thread must have ended. NULL is allowed. */
void sherd_accountant_free(struct sherd_accountant *a);

/* The thread's function. The desk must have a map. It returns once the desk asks it to stop. */
void *sherd_accountant_run(void *accountant);

#endif
