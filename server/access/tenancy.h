/* tenancy.h - the changes of namespaces that would get round the accounts.
 *
 * Only the accountant, which has a node's rights, may say who pays for a namespace or create the
 * ledger's. Nobody may give the ledger a rule under which blocks could disappear or leave the
 * cluster. A namespace with a tenant cannot be dropped, because the tenant's users are limited by
 * name, and could write for free to a new namespace of that name. */
#ifndef SHERD_SERVER_ACCESS_TENANCY_H
#define SHERD_SERVER_ACCESS_TENANCY_H

#include "coord/membership/membership.h"
#include "server/access/rights.h"

/* The reason to refuse the change, or NONE. DENIED: it needs a node's rights. EXISTS: the accounts
 * depend on the namespace as it is. BAD: the use of such a namespace cannot be metered. */
enum sherd_reason sherd_tenancy_check(const struct sherd_rights *rights,
                                      const struct sherd_namespaces *namespaces,
                                      const struct sherd_namespace_change *change);

#endif
