/* budgets.h - what each tenant may still spend on this node.
 *
 * A budget's credit takes into account what the nodes had reported up to some reading. The node
 * therefore remembers what it had spent at each of its last readings, and holds all that came after
 * that one against the credit. Nothing is left out or counted twice, however late a budget comes.
 */
#ifndef SHERD_SERVER_METER_BUDGETS_H
#define SHERD_SERVER_METER_BUDGETS_H

#include "coord/wire/meter.h"

enum { SHERD_BUDGET_MARKS = 16 }; /* an older basis counts as the oldest of so many readings */

enum sherd_credit_verdict {
    SHERD_CREDIT_COVERS,
    SHERD_CREDIT_WAIT, /* the next budget will tell */
    SHERD_CREDIT_LACKS,
};

/* In credits x SHERD_MIB_HOUR_BYTE_MS. The sums wrap around, so only differences have a meaning. */
struct sherd_spending {
    sherd_meter_byte_ms whole; /* on all shards of the writes that came here */
    sherd_meter_byte_ms own;   /* on this node's shards */
};

struct sherd_tenant_budget {
    struct sherd_meter_budget granted; /* tenant 0: the place is free */
    struct sherd_spending spent, included;
    struct sherd_spending marks[SHERD_BUDGET_MARKS]; /* by the number of the reading */
};

/* What a request changes on one of `holders` nodes. */
struct sherd_expense {
    int writes; /* -1 for one that is taken back */
    sherd_meter_byte_ms future_before, future_after;
    uint8_t holders;
};

/* All zero has no budgets. */
struct sherd_budgets {
    uint16_t count; /* of the places that were ever used */
    struct sherd_tenant_budget list[SHERD_METER_BUDGETS_MAX];
};

/* Replaces all budgets. `basis` is the reading that they include, and `newest` the last one made.
 */
void sherd_budgets_grant(struct sherd_budgets *budgets, const struct sherd_meter_request *request,
                         uint64_t basis, uint64_t newest);

/* NULL if the tenant has none. It is valid until the next grant. */
struct sherd_tenant_budget *sherd_budgets_find(struct sherd_budgets *budgets, uint16_t tenant);

/* The reading with this number has reported all that was spent so far, or else nothing new. */
void sherd_tenant_budget_mark(struct sherd_tenant_budget *budget, uint64_t number,
                              bool is_reported);

/* Judges a write whose shard here has this much byte-time to come. */
enum sherd_credit_verdict sherd_tenant_budget_judge(const struct sherd_tenant_budget *budget,
                                                    sherd_meter_byte_ms future, uint8_t holders);

void sherd_tenant_budget_spend(struct sherd_tenant_budget *budget,
                               const struct sherd_expense *expense);

#endif
