/* views.h - answers a job from the books, as far as its sender may see them.
 *
 * Anyone may see the cluster's prices. A tenant's account is open to its users, to gateways and to
 * administrators. docs/accounting.md describes the JSON. */
#ifndef SHERD_SERVER_ACCOUNTS_VIEWS_H
#define SHERD_SERVER_ACCOUNTS_VIEWS_H

#include <jansson.h>

#include "coord/ledger/books.h"
#include "server/accounts/job.h"

/* For every action but STATEMENT and BLOCKS. `namespaces` may be NULL while the books are empty. */
void sherd_views_answer(const struct sherd_books *books, const struct sherd_namespaces *namespaces,
                        struct sherd_account_job *job);

/* The id of the tenant that the job names, if its sender may see it. After 0 the job says why. */
uint16_t sherd_views_need_tenant(const struct sherd_books *books, struct sherd_account_job *job);

/* Makes `json` the job's answer, and frees it. NULL means that no memory was left for it. */
void sherd_views_answer_json(struct sherd_account_job *job, json_t *json);

/* Appends `element`, and returns the array. If either is NULL, or memory is short, it frees both
 * and returns NULL, so that an answer is whole or not at all. */
json_t *sherd_views_append(json_t *array, json_t *element);

#endif
