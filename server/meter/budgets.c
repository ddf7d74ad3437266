#include "server/meter/budgets.h"

#include <stdckdint.h>
#include <sys/param.h>

#include "coord/ledger/price.h"

/* Far above any credit, and so far below the wrap-around that sums of a few stay positive. */
#define AMOUNT_MAX   ((sherd_wide)1 << 112)
#define NEGATIVE_MIN ((sherd_wide)1 << 127)

static sherd_wide amount_of(uint64_t credits)
{
    return (sherd_wide)credits * SHERD_MIB_HOUR_BYTE_MS;
}

static sherd_wide storage_amount(const struct sherd_meter_budget *prices, sherd_wide byte_ms)
{
    sherd_wide amount = 0;

    if (ckd_mul(&amount, byte_ms, prices->price_mib_hour)) return AMOUNT_MAX;
    return MIN(amount, AMOUNT_MAX);
}

/* What deletes have given back beyond the spending is left to the next budget. */
static sherd_wide since(sherd_wide now, sherd_wide then)
{
    return now - then < NEGATIVE_MIN ? now - then : 0;
}

struct sherd_tenant_budget *sherd_budgets_find(struct sherd_budgets *budgets, uint16_t tenant)
{
    for (uint16_t i = 0; i < budgets->count; i++)
        if (budgets->list[i].granted.tenant == tenant) return &budgets->list[i];
    return NULL;
}

static bool has_budget(const struct sherd_meter_request *request, uint16_t tenant)
{
    for (uint16_t i = 0; i < request->count; i++)
        if (request->budgets[i].tenant == tenant) return true;
    return false;
}

static struct sherd_tenant_budget *place_for(struct sherd_budgets *budgets, uint16_t tenant)
{
    struct sherd_tenant_budget *budget = sherd_budgets_find(budgets, tenant);

    if (budget) return budget;
    budget = sherd_budgets_find(budgets, 0);
    if (!budget) budget = &budgets->list[budgets->count++];
    *budget = (struct sherd_tenant_budget){0};
    return budget;
}

void sherd_budgets_grant(struct sherd_budgets *budgets, const struct sherd_meter_request *request,
                         uint64_t basis, uint64_t newest)
{
    if (newest - basis >= SHERD_BUDGET_MARKS) basis = newest - SHERD_BUDGET_MARKS + 1;
    for (uint16_t i = 0; i < budgets->count; i++)
        if (!has_budget(request, budgets->list[i].granted.tenant))
            budgets->list[i].granted.tenant = 0;
    for (uint16_t i = 0; i < request->count; i++) {
        if (request->budgets[i].tenant == 0) continue;

        struct sherd_tenant_budget *budget = place_for(budgets, request->budgets[i].tenant);

        budget->granted = request->budgets[i];
        budget->included = budget->marks[basis % SHERD_BUDGET_MARKS];
    }
}

void sherd_tenant_budget_mark(struct sherd_tenant_budget *budget, uint64_t number, bool is_reported)
{
    budget->marks[number % SHERD_BUDGET_MARKS] =
        is_reported ? budget->spent : budget->marks[(number - 1) % SHERD_BUDGET_MARKS];
}

enum sherd_credit_verdict sherd_tenant_budget_judge(const struct sherd_tenant_budget *budget,
                                                    sherd_meter_byte_ms future, uint8_t holders)
{
    const struct sherd_meter_budget *g = &budget->granted;
    sherd_wide price = amount_of(g->price_write) + (storage_amount(g, future) * holders);

    if (g->price_mib_hour == 0 && g->price_read == 0 && g->price_write == 0)
        return SHERD_CREDIT_COVERS;
    if (g->credit == 0 ||
        since(budget->spent.whole, budget->included.whole) + price > amount_of(g->credit))
        return SHERD_CREDIT_LACKS;
    if (since(budget->spent.own, budget->included.own) > amount_of(g->share))
        return SHERD_CREDIT_WAIT;
    return SHERD_CREDIT_COVERS;
}

void sherd_tenant_budget_spend(struct sherd_tenant_budget *budget,
                               const struct sherd_expense *expense)
{
    const struct sherd_meter_budget *g = &budget->granted;

    if (expense->future_after != expense->future_before) {
        sherd_wide storage =
            storage_amount(g, expense->future_after) - storage_amount(g, expense->future_before);

        budget->spent.whole += storage * expense->holders;
        budget->spent.own += storage;
    }
    if (expense->writes != 0) {
        sherd_wide credits = (sherd_wide)expense->writes * g->price_write;

        budget->spent.whole += credits * SHERD_MIB_HOUR_BYTE_MS;
        budget->spent.own += credits * (SHERD_MIB_HOUR_BYTE_MS / expense->holders);
    }
}
