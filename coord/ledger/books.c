#include "coord/ledger/books.h"

#include <stdckdint.h>
#include <string.h>

const char *sherd_ledger_fault_name(enum sherd_ledger_fault fault)
{
    static const char *const names[] = {
#define X(name, words) #name,
        SHERD_LEDGER_FAULT_MAP(X)
#undef X
    };

    return names[fault];
}

const char *sherd_ledger_fault_text(enum sherd_ledger_fault fault)
{
    static const char *const texts[] = {
#define X(name, words) words,
        SHERD_LEDGER_FAULT_MAP(X)
#undef X
    };

    return texts[fault];
}

/* ---- Look-ups ---- */

static bool is_same_name(const char *stored, const char *name)
{
    size_t length = strlen(stored);

    return length == strlen(name) && memcmp(stored, name, length) == 0;
}

static bool is_tenant(const struct sherd_books *books, uint16_t id)
{
    return id != 0 && id <= books->tenant_count;
}

/* Each index_of function returns the table's count if it finds nothing. */
static uint32_t index_of_user(const struct sherd_books *books, const char *user)
{
    uint32_t i = 0;

    while (i < books->user_count && !is_same_name(books->users[i].name, user))
        i++;
    return i;
}

static uint32_t index_of_namespace(const struct sherd_books *books, uint16_t ns)
{
    uint32_t i = 0;

    while (i < books->namespace_count && books->namespaces[i].id != ns)
        i++;
    return i;
}

static uint32_t index_of_reading(const struct sherd_books_node *node, uint16_t ns)
{
    uint32_t i = 0;

    while (i < node->reading_count && node->readings[i].ns != ns)
        i++;
    return i;
}

uint16_t sherd_books_find_tenant(const struct sherd_books *books, const char *name)
{
    for (uint16_t id = 1; id <= books->tenant_count; id++)
        if (is_same_name(books->tenants[id].name, name)) return id;
    return 0;
}

uint16_t sherd_books_tenant_of_user(const struct sherd_books *books, const char *user)
{
    uint32_t i = index_of_user(books, user);

    return i < books->user_count ? books->users[i].tenant : 0;
}

uint16_t sherd_books_tenant_of_namespace(const struct sherd_books *books, uint16_t ns)
{
    uint32_t i = index_of_namespace(books, ns);

    return i < books->namespace_count ? books->namespaces[i].tenant : 0;
}

bool sherd_books_has_command(const struct sherd_books *books, uint64_t id)
{
    for (uint64_t i = 0; i < books->command_count && i < SHERD_BOOKS_COMMANDS; i++)
        if (books->commands[i] == id) return true;
    return false;
}

const struct sherd_ledger_reading *sherd_books_reading(const struct sherd_books *books,
                                                       uint16_t node, uint16_t ns)
{
    if (node >= SHERD_NODES_MAX) return NULL;

    const struct sherd_books_node *n = &books->nodes[node];
    uint32_t i = index_of_reading(n, ns);
    return i < n->reading_count ? &n->readings[i] : NULL;
}

bool sherd_books_may_sign(const struct sherd_books *books, const uint8_t *key)
{
    for (size_t i = 0; i < SHERD_NODES_MAX; i++) {
        const struct sherd_books_node *node = &books->nodes[i];

        if (node->may_sign && memcmp(node->key, key, sizeof(node->key)) == 0) return true;
    }
    return memcmp(books->authority, key, sizeof(books->authority)) == 0;
}

bool sherd_books_are_balanced(const struct sherd_books *books)
{
    sherd_wide sum = (sherd_wide)books->world + (sherd_wide)books->operator_balance;

    for (uint32_t id = 1; id <= books->tenant_count; id++) {
        const struct sherd_books_tenant *t = &books->tenants[id];

        sum += (sherd_wide)t->balance + (sherd_wide)t->escrow + (sherd_wide)t->earnings;
    }
    return sum == 0;
}

/* ---- Transfers ---- */

#define KIND(name) (1U << SHERD_LEDGER_##name)

static const struct route {
    unsigned from, to; /* sets of KIND() */
    bool is_within_tenant;
} routes[SHERD_LEDGER_REASONS] = {
    [SHERD_LEDGER_PAY_IN] = {KIND(WORLD),                  KIND(BALANCE),                   false},
    [SHERD_LEDGER_READS] = {KIND(BALANCE),                KIND(OPERATOR),                  false},
    [SHERD_LEDGER_WRITES] = {KIND(BALANCE),                KIND(OPERATOR),                  false},
    [SHERD_LEDGER_STORAGE] = {KIND(BALANCE) | KIND(ESCROW), KIND(OPERATOR) | KIND(EARNINGS), false},
    [SHERD_LEDGER_HOLD] = {KIND(BALANCE),                KIND(ESCROW),                    true },
    [SHERD_LEDGER_REFUND] = {KIND(ESCROW),                 KIND(BALANCE),                   true },
    [SHERD_LEDGER_EARN] = {KIND(OPERATOR),               KIND(EARNINGS),                  false},
    [SHERD_LEDGER_SETTLE] = {KIND(EARNINGS),               KIND(BALANCE),                   true },
};

static bool is_well_routed(const struct sherd_ledger_transfer *t)
{
    if (t->reason >= SHERD_LEDGER_REASONS || t->from.kind >= SHERD_LEDGER_ACCOUNT_KINDS ||
        t->to.kind >= SHERD_LEDGER_ACCOUNT_KINDS)
        return false;

    const struct route *route = &routes[t->reason];
    return (route->from & 1U << t->from.kind) != 0 && (route->to & 1U << t->to.kind) != 0 &&
           (!route->is_within_tenant || t->from.tenant == t->to.tenant);
}

/* NULL if there is no such account. */
static int64_t *find_account(struct sherd_books *books, struct sherd_ledger_account account)
{
    if (account.kind == SHERD_LEDGER_WORLD) return account.tenant == 0 ? &books->world : NULL;
    if (account.kind == SHERD_LEDGER_OPERATOR)
        return account.tenant == 0 ? &books->operator_balance : NULL;
    if (!is_tenant(books, account.tenant)) return NULL;

    struct sherd_books_tenant *tenant = &books->tenants[account.tenant];
    if (account.kind == SHERD_LEDGER_BALANCE) return &tenant->balance;
    return account.kind == SHERD_LEDGER_ESCROW ? &tenant->escrow : &tenant->earnings;
}

static void add_to_total(int64_t *total, int64_t amount)
{
    if (ckd_add(total, *total, amount)) *total = INT64_MAX;
}

static enum sherd_ledger_fault enter_transfer(struct sherd_books *books,
                                              const struct sherd_ledger_transfer *t)
{
    if (t->amount <= 0 || !is_well_routed(t)) return SHERD_LEDGER_INVALID;

    int64_t *from = find_account(books, t->from), *to = find_account(books, t->to);
    if (!from || !to) return SHERD_LEDGER_NO_TENANT;
    if (t->amount > SHERD_CREDITS_MAX || *from < t->amount - SHERD_CREDITS_MAX ||
        *to > SHERD_CREDITS_MAX - t->amount)
        return SHERD_LEDGER_OVERFLOW;
    if ((t->from.kind == SHERD_LEDGER_ESCROW || t->from.kind == SHERD_LEDGER_EARNINGS) &&
        *from < t->amount)
        return SHERD_LEDGER_UNCOVERED;

    *from -= t->amount;
    *to += t->amount;
    if (t->from.tenant != 0)
        add_to_total(&books->tenants[t->from.tenant].totals[t->reason], t->amount);
    if (t->to.kind == SHERD_LEDGER_EARNINGS)
        add_to_total(&books->tenants[t->to.tenant].totals[SHERD_LEDGER_EARN], t->amount);
    if (t->reason == SHERD_LEDGER_PAY_IN)
        add_to_total(&books->tenants[t->to.tenant].totals[t->reason], t->amount);
    return SHERD_LEDGER_SOUND;
}

/* ---- Tenants and what belongs to them ---- */

static enum sherd_ledger_fault enter_tenant(struct sherd_books *books,
                                            const struct sherd_ledger_name *e)
{
    if (sherd_books_find_tenant(books, e->name) != 0) return SHERD_LEDGER_TAKEN;
    if (books->tenant_count == SHERD_LEDGER_TENANTS_MAX) return SHERD_LEDGER_TOO_MANY;
    if (e->name[0] == '\0' || e->tenant != books->tenant_count + 1) return SHERD_LEDGER_INVALID;

    struct sherd_books_tenant *tenant = &books->tenants[++books->tenant_count];
    memcpy(tenant->name, e->name, sizeof(tenant->name));
    tenant->created_ms = books->time_ms;
    return SHERD_LEDGER_SOUND;
}

static enum sherd_ledger_fault enter_contract(struct sherd_books *books,
                                              const struct sherd_ledger_renewal *e)
{
    if (!is_tenant(books, e->tenant)) return SHERD_LEDGER_NO_TENANT;
    if (!sherd_price_are_valid(&e->prices)) return SHERD_LEDGER_OVERFLOW;

    struct sherd_books_tenant *tenant = &books->tenants[e->tenant];
    struct sherd_books_contract *contracts = tenant->contracts;
    uint32_t number = contracts[0].number + 1;

    if (tenant->contract_count != 0) {
        contracts[0].replaced_by = number;
        contracts[0].end_ms = books->time_ms;
    }
    memmove(contracts + 1, contracts, (SHERD_BOOKS_CONTRACTS - 1) * sizeof(*contracts));
    contracts[0] = (struct sherd_books_contract){
        .number = number, .start_ms = books->time_ms, .prices = e->prices};
    if (tenant->contract_count < SHERD_BOOKS_CONTRACTS) tenant->contract_count++;
    return SHERD_LEDGER_SOUND;
}

/* Closes the gap and zeroes the last place, so that equal books are equal in memory. */
static void remove_item(void *table, size_t item_size, uint32_t *count, uint32_t index)
{
    uint8_t *items = table;

    if (index == *count) return;
    --*count;
    memmove(items + index * item_size, items + (index + 1) * item_size,
            (*count - index) * item_size);
    memset(items + *count * item_size, 0, item_size);
}

static enum sherd_ledger_fault enter_user(struct sherd_books *books,
                                          const struct sherd_ledger_name *e)
{
    uint32_t i = index_of_user(books, e->name);

    if (e->name[0] == '\0') return SHERD_LEDGER_INVALID;
    if (e->tenant > books->tenant_count) return SHERD_LEDGER_NO_TENANT;
    if (e->tenant == 0) {
        remove_item(books->users, sizeof(*e), &books->user_count, i);
        return SHERD_LEDGER_SOUND;
    }
    if (i < books->user_count)
        return books->users[i].tenant == e->tenant ? SHERD_LEDGER_SOUND : SHERD_LEDGER_TAKEN;
    if (i == SHERD_BOOKS_USERS_MAX) return SHERD_LEDGER_TOO_MANY;
    books->users[books->user_count++] = *e;
    return SHERD_LEDGER_SOUND;
}

static enum sherd_ledger_fault enter_namespace(struct sherd_books *books,
                                               struct sherd_ledger_assignment e)
{
    uint32_t i = index_of_namespace(books, e.id);

    if (e.tenant > books->tenant_count) return SHERD_LEDGER_NO_TENANT;
    if (e.tenant == 0) {
        remove_item(books->namespaces, sizeof(e), &books->namespace_count, i);
        return SHERD_LEDGER_SOUND;
    }
    if (i == SHERD_NAMESPACES_MAX) return SHERD_LEDGER_TOO_MANY;
    if (i == books->namespace_count) books->namespace_count++;
    books->namespaces[i] = e;
    return SHERD_LEDGER_SOUND;
}

static enum sherd_ledger_fault enter_drop(struct sherd_books *books, uint16_t ns)
{
    for (size_t i = 0; i < SHERD_NODES_MAX; i++) {
        struct sherd_books_node *node = &books->nodes[i];

        remove_item(node->readings, sizeof(node->readings[0]), &node->reading_count,
                    index_of_reading(node, ns));
    }
    return enter_namespace(books, (struct sherd_ledger_assignment){ns, 0});
}

static enum sherd_ledger_fault enter_owner(struct sherd_books *books,
                                           struct sherd_ledger_assignment e)
{
    if (e.id >= SHERD_NODES_MAX) return SHERD_LEDGER_INVALID;
    if (e.tenant > books->tenant_count) return SHERD_LEDGER_NO_TENANT;
    books->nodes[e.id].owner = e.tenant;
    return SHERD_LEDGER_SOUND;
}

/* ---- Use ---- */

static bool goes_back(const struct sherd_ledger_use *old, const struct sherd_ledger_use *now)
{
    return now->reads < old->reads || now->writes < old->writes || now->deletes < old->deletes ||
           now->byte_ms < old->byte_ms || now->ttl_byte_ms < old->ttl_byte_ms;
}

static enum sherd_ledger_fault enter_reading(struct sherd_books *books,
                                             const struct sherd_ledger_reading *e)
{
    if (e->node >= SHERD_NODES_MAX) return SHERD_LEDGER_INVALID;

    struct sherd_books_node *node = &books->nodes[e->node];
    uint32_t i = index_of_reading(node, e->ns);

    if (i == SHERD_NAMESPACES_MAX) return SHERD_LEDGER_TOO_MANY;
    if (i == node->reading_count)
        node->reading_count++;
    else if (node->readings[i].start == e->start &&
             goes_back(&node->readings[i].counters, &e->counters))
        return SHERD_LEDGER_INVALID;
    node->readings[i] = *e;
    return SHERD_LEDGER_SOUND;
}

static enum sherd_ledger_fault enter_use(struct sherd_books *books,
                                         const struct sherd_ledger_usage *e)
{
    if (e->tenant > books->tenant_count) return SHERD_LEDGER_NO_TENANT;

    struct sherd_books_tenant *tenant = &books->tenants[e->tenant];
    struct sherd_ledger_use sum = tenant->use;
    sherd_wide contributed = tenant->contributed_byte_ms + e->contributed_byte_ms;

    sum.reads += e->use.reads;
    sum.writes += e->use.writes;
    sum.deletes += e->use.deletes;
    sum.byte_ms += e->use.byte_ms;
    sum.ttl_byte_ms += e->use.ttl_byte_ms;
    if (goes_back(&tenant->use, &sum) || contributed < tenant->contributed_byte_ms)
        return SHERD_LEDGER_OVERFLOW;
    tenant->use = sum;
    tenant->contributed_byte_ms = contributed;
    memcpy(tenant->carries, e->carries, sizeof(tenant->carries));
    return SHERD_LEDGER_SOUND;
}

/* ---- The ledger's own affairs ---- */

static enum sherd_ledger_fault enter_terms(struct sherd_books *books,
                                           const struct sherd_ledger_terms *e)
{
    if (!sherd_price_are_valid(&e->prices)) return SHERD_LEDGER_OVERFLOW;
    books->terms = *e;
    return SHERD_LEDGER_SOUND;
}

/* chain.c has checked the certificate. */
static enum sherd_ledger_fault enter_signer(struct sherd_books *books,
                                            const struct sherd_ledger_signer *e)
{
    if (e->node >= SHERD_NODES_MAX) return SHERD_LEDGER_INVALID;
    books->nodes[e->node].may_sign = true;
    memcpy(books->nodes[e->node].key, e->key, sizeof(e->key));
    return SHERD_LEDGER_SOUND;
}

static enum sherd_ledger_fault enter_command(struct sherd_books *books, uint64_t id)
{
    if (sherd_books_has_command(books, id)) return SHERD_LEDGER_TAKEN;
    books->commands[books->command_count++ % SHERD_BOOKS_COMMANDS] = id;
    return SHERD_LEDGER_SOUND;
}

enum sherd_ledger_fault sherd_books_enter(struct sherd_books *books,
                                          const struct sherd_ledger_entry *entry)
{
    switch (entry->kind) {
    case SHERD_ENTRY_TERMS: return enter_terms(books, &entry->terms);
    case SHERD_ENTRY_SIGNER: return enter_signer(books, &entry->signer);
    case SHERD_ENTRY_COMMAND: return enter_command(books, entry->command.id);
    case SHERD_ENTRY_TENANT: return enter_tenant(books, &entry->tenant);
    case SHERD_ENTRY_CONTRACT: return enter_contract(books, &entry->contract);
    case SHERD_ENTRY_USER: return enter_user(books, &entry->user);
    case SHERD_ENTRY_NAMESPACE: return enter_namespace(books, entry->ns);
    case SHERD_ENTRY_DROP: return enter_drop(books, entry->drop.id);
    case SHERD_ENTRY_OWNER: return enter_owner(books, entry->owner);
    case SHERD_ENTRY_TRANSFER: return enter_transfer(books, &entry->transfer);
    case SHERD_ENTRY_READING: return enter_reading(books, &entry->reading);
    case SHERD_ENTRY_USE: return enter_use(books, &entry->use);
    default: return SHERD_LEDGER_INVALID;
    }
}
