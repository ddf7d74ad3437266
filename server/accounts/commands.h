/* commands.h - checks an administrator's command against the books, and writes its entries. */
#ifndef SHERD_SERVER_ACCOUNTS_COMMANDS_H
#define SHERD_SERVER_ACCOUNTS_COMMANDS_H

#include "coord/ledger/chain.h"
#include "coord/map/map.h"
#include "server/accounts/charges.h"
#include "server/accounts/job.h"

/* Adds the job's command to the draft. After false the job says why, and the draft must be
 * abandoned. */
bool sherd_commands_enter(struct sherd_draft *draft, const struct sherd_map *map,
                          struct sherd_account_job *job);

/* The same for the command that ends a restore, with the use so far, which nobody pays for. The
 * tenants get the namespaces that have the names of their old ones. Only the cluster that began the
 * ledger keeps the owners of its nodes. */
bool sherd_commands_adopt(struct sherd_draft *draft, const struct sherd_map *map,
                          const struct sherd_cluster_use *use, struct sherd_account_job *job);

/* Copies a name from a request, without the spaces around it, and pads it with zeros. A name that
 * does not fit, or has a zero byte, is cut and ends with '?', so that it matches nothing. */
void sherd_commands_copy_name(struct sherd_bytes text, char name[SHERD_LEDGER_NAME_BYTES]);

/* The id of the tenant that the request names, or 0. */
uint16_t sherd_commands_find_tenant(const struct sherd_books *books,
                                    const struct sherd_account_request *request);

/* The same, but the job fails if there is none. */
uint16_t sherd_commands_need_tenant(const struct sherd_books *books, struct sherd_account_job *job);

#endif
