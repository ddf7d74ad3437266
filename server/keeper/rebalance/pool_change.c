#include "server/keeper/rebalance/pool_change.h"

#include <stdio.h>

#include "client/base/log.h"
#include "coord/membership/pools.h"

enum { WHY_SIZE = SHERD_KEEPER_PROBLEM_SIZE };

static enum sherd_reason explain(const char *name, const struct sherd_pool_verdict *v,
                                 char why[WHY_SIZE])
{
    switch (v->refusal) {
    case SHERD_POOL_ACCEPTED: return SHERD_REASON_NONE;
    case SHERD_POOL_NOT_NOW:
        snprintf(why, WHY_SIZE, "the keeper cannot change the map now; 'sherd status' says why");
        return SHERD_REASON_SEALING;
    case SHERD_POOL_UNKNOWN:
        snprintf(why, WHY_SIZE, "there is no pool '%s'", name);
        return SHERD_REASON_MISSING;
    case SHERD_POOL_NO_NODE:
        snprintf(why, WHY_SIZE, "there is no node %u", v->node);
        return SHERD_REASON_MISSING;
    case SHERD_POOL_TAKEN:
        snprintf(why, WHY_SIZE,
                 "the pool '%s' exists with other nodes or another policy; 'sherd pool set' "
                 "changes it",
                 name);
        break;
    case SHERD_POOL_TOO_MANY:
        snprintf(why, WHY_SIZE, "a cluster has at most %d pools", SHERD_POOLS_MAX);
        break;
    case SHERD_POOL_FIXED:
        snprintf(why, WHY_SIZE,
                 "the pool 'default' always exists and has all nodes; only its policy can be set");
        break;
    case SHERD_POOL_IN_USE:
        snprintf(
            why, WHY_SIZE,
            "the namespace '%s' is in the pool '%s'; 'sherd ns set %s --pool default' moves it",
            v->ns->name, name, v->ns->name);
        break;
    case SHERD_POOL_TOO_SMALL:
        snprintf(why, WHY_SIZE,
                 "the code %u+%u of the namespace '%s' needs %d active nodes, and the pool would "
                 "have %u",
                 v->ns->k, v->ns->m, v->ns->name, v->ns->k + v->ns->m, v->left);
        break;
    }
    return SHERD_REASON_NODES;
}

enum sherd_reason sherd_keeper_change_pool(struct sherd_membership *m, struct sherd_bytes body,
                                           char why[WHY_SIZE])
{
    static const char *const verbs[] = {[SHERD_POOL_CREATE] = "creates",
                                        [SHERD_POOL_SET] = "changes",
                                        [SHERD_POOL_REMOVE] = "removes"};
    struct sherd_pool_change change;

    why[0] = '\0';
    if (sherd_pool_change_decode(body, &change) < 0) {
        snprintf(why, WHY_SIZE, "the request is malformed");
        return SHERD_REASON_BAD;
    }

    struct sherd_pool_verdict verdict = sherd_pool_change_judge(&change, m);
    if (verdict.refusal != SHERD_POOL_ACCEPTED) return explain(change.name, &verdict, why);
    sherd_pool_change_apply(&change, verdict.pool, m);
    log_info("keeper: the operator %s the pool %s", verbs[change.action], change.name);
    return SHERD_REASON_NONE;
}
