#include "server/access/tenancy.h"

#include <string.h>

#include "coord/wire/account.h"

static bool can_hold_ledger(const struct sherd_namespace *ns)
{
    return ns->kind == SHERD_STORE && ns->strategy == SHERD_STRATEGY_ERASURE && ns->tenant == 0 &&
           ns->ttl_ms == 0 && ns->quota_bytes == 0 && ns->value_bytes_max == 0 &&
           ns->origin[0] == '\0' && !ns->search;
}

enum sherd_reason sherd_tenancy_check(const struct sherd_rights *rights,
                                      const struct sherd_namespaces *namespaces,
                                      const struct sherd_namespace_change *change)
{
    const struct sherd_namespace *old = sherd_namespaces_named(namespaces, change->ns.name);
    bool is_ledger = strncmp(change->ns.name, SHERD_LEDGER_NAMESPACE, sizeof(change->ns.name)) == 0;
    bool is_node = rights->role == SHERD_ROLE_NODE;
    bool is_new = change->action == SHERD_NAMESPACE_CREATE;

    if (is_new == (old != NULL)) return SHERD_REASON_NONE; /* the membership refuses it */
    if (change->action == SHERD_NAMESPACE_DROP)
        return is_ledger || old->tenant != 0 ? SHERD_REASON_EXISTS : SHERD_REASON_NONE;

    struct sherd_namespace next = is_new ? change->ns : *old;

    sherd_namespace_take_rules(&next, &change->ns, change->rules);
    if (next.tenant != (is_new ? 0 : old->tenant) && !is_node) return SHERD_REASON_DENIED;
    if (is_ledger && ((is_new && !is_node) || !can_hold_ledger(&next))) return SHERD_REASON_EXISTS;
    if (next.tenant != 0 && next.strategy == SHERD_STRATEGY_RAFT) return SHERD_REASON_BAD;
    return SHERD_REASON_NONE;
}
