/* charges.h - turns the nodes' meter readings into ledger entries.
 *
 * A reading holds counters since the node's start, and the books hold the last one that was
 * entered. Only the difference is charged, so entering a reading twice charges nothing twice.
 *
 * A tenant's escrow is kept equal to the price of the byte-time that its values with a TTL still
 * have before them. Time that has passed is paid from it. Whatever else disappears is refunded,
 * whether by a delete, an overwrite, an eviction or a loss. The operator receives all charges, and
 * pays a node's owner the price of the byte-time on that node, as far as the audit confirms it. */
#ifndef SHERD_SERVER_ACCOUNTS_CHARGES_H
#define SHERD_SERVER_ACCOUNTS_CHARGES_H

#include "coord/ledger/chain.h"
#include "coord/map/namespace.h"
#include "coord/wire/meter.h"

/* What is known of one node. A result whose `start` is 0 is none. */
struct sherd_node_use {
    struct sherd_meter_result latest;
    struct sherd_meter_result retired; /* the last one before a restart, until it is entered */
    bool is_gone;                      /* its shards count as lost */
    uint32_t share;                    /* see sherd_storage_audit_share() */
};

struct sherd_cluster_use {
    const struct sherd_node_use *nodes;
    uint16_t node_count;
    const struct sherd_namespaces *namespaces;
};

/* Which readings are entered. Each scope includes those before it. */
enum sherd_charges_scope {
    SHERD_CHARGES_ESCROW,   /* none: escrows only follow the tenants, prices and terms */
    SHERD_CHARGES_ACTIVITY, /* of tenants' namespaces in which more has happened than time */
    SHERD_CHARGES_PRICED,   /* all that cost or earn something */
    SHERD_CHARGES_ALL,      /* also the rest, so that a change of the books is not retroactive */
};

/* An amount that the books cannot hold is reduced, so that no tenant can block the others. */
void sherd_charges_enter(struct sherd_draft *draft, const struct sherd_cluster_use *use,
                         enum sherd_charges_scope scope);

/* The tenant that pays for a namespace now. It is 0 for the operator's, and while accounting is
 * off.
 */
uint16_t sherd_charges_payer(const struct sherd_books *books, uint16_t ns);

/* The prices of a tenant's contract, or for tenant 0 those of the cluster. */
const struct sherd_ledger_prices *sherd_charges_prices(const struct sherd_books *books,
                                                       uint16_t tenant);

/* What a tenant may spend. Earnings count before they are settled. */
static inline int64_t sherd_charges_available(const struct sherd_books_tenant *tenant)
{
    return tenant->balance + tenant->earnings;
}

#endif
