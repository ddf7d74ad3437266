#include "server/accounts/charges.h"

#include <sys/param.h>

#include "server/accounts/audit/storage_audit.h"

/* The remainders of a tenant. The numbers are part of the ledger's format. */
enum { CARRY_READS, CARRY_WRITES, CARRY_DELETES, CARRY_HELD, CARRY_HELD_TTL, CARRY_EARNED };

/* Space in a block that readings leave for the transfers, and for a command. */
enum { RESERVE_BYTES = 512 << 10 };

/* What the readings of one block add up to for one tenant. */
struct tally {
    struct sherd_ledger_use use; /* with operations in SHERD_METER_PARTS */
    sherd_wide future_byte_ms;
    sherd_wide contributed_byte_ms;
    int64_t earned;
    uint64_t earned_carry;
};

struct sheet {
    struct sherd_draft *draft;
    const struct sherd_cluster_use *use;
    struct tally tallies[SHERD_LEDGER_TENANTS_MAX + 1];
};

uint16_t sherd_charges_payer(const struct sherd_books *books, uint16_t ns)
{
    return books->terms.is_on ? sherd_books_tenant_of_namespace(books, ns) : 0;
}

const struct sherd_ledger_prices *sherd_charges_prices(const struct sherd_books *books,
                                                       uint16_t tenant)
{
    return tenant != 0 ? &books->tenants[tenant].contracts[0].prices : &books->terms.prices;
}

static uint16_t owner_of(const struct sherd_books *books, uint16_t node)
{
    return books->terms.is_on ? books->nodes[node].owner : 0;
}

static int64_t price_of(uint64_t price, sherd_wide quantity, uint64_t per, uint64_t *carry)
{
    int64_t credits = 0;

    return sherd_price_charge(price, quantity, per, carry, &credits) ? credits : SHERD_CREDITS_MAX;
}

/* Readings */

static void drop_if_gone(const struct sheet *s, uint16_t ns)
{
    const struct sherd_namespaces *all = s->use->namespaces;
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_DROP, .drop.id = ns};

    if (ns < all->next_id && !sherd_namespaces_numbered(all, ns)) sherd_draft_add(s->draft, &entry);
}

/* Backwards, because a DROP removes an element from these arrays. */
static void drop_gone_namespaces(const struct sheet *s)
{
    const struct sherd_books *books = s->draft->books;

    for (uint32_t i = books->namespace_count; i-- > 0;)
        drop_if_gone(s, books->namespaces[i].id);
    for (uint16_t node = 0; node < s->use->node_count; node++)
        for (uint32_t i = books->nodes[node].reading_count; i-- > 0;)
            drop_if_gone(s, books->nodes[node].readings[i].ns);
}

/* Sets *counter to no less than `before`, and returns by how much it has grown. */
static uint64_t growth(uint64_t *counter, uint64_t before)
{
    *counter = MAX(*counter, before);
    return *counter - before;
}

static sherd_wide wide_growth(sherd_wide *counter, sherd_wide before)
{
    *counter = MAX(*counter, before);
    return *counter - before;
}

static struct sherd_ledger_use use_since(struct sherd_ledger_reading *now,
                                         const struct sherd_ledger_reading *before)
{
    struct sherd_ledger_use *counters = &now->counters;

    if (now->start != before->start) return *counters;
    return (struct sherd_ledger_use){
        .reads = growth(&counters->reads, before->counters.reads),
        .writes = growth(&counters->writes, before->counters.writes),
        .deletes = growth(&counters->deletes, before->counters.deletes),
        .byte_ms = wide_growth(&counters->byte_ms, before->counters.byte_ms),
        .ttl_byte_ms = wide_growth(&counters->ttl_byte_ms, before->counters.ttl_byte_ms),
    };
}

static bool has_operations(const struct sherd_ledger_use *use)
{
    return use->reads != 0 || use->writes != 0 || use->deletes != 0;
}

static bool has_byte_time(const struct sherd_ledger_use *use)
{
    return use->byte_ms != 0 || use->ttl_byte_ms != 0;
}

static void add_use(struct sherd_ledger_use *sum, const struct sherd_ledger_use *use)
{
    sum->reads += use->reads;
    sum->writes += use->writes;
    sum->deletes += use->deletes;
    sum->byte_ms += use->byte_ms;
    sum->ttl_byte_ms += use->ttl_byte_ms;
}

static void add_earnings(struct tally *owner, uint64_t price, sherd_wide byte_ms, uint32_t share)
{
    sherd_wide proved = byte_ms / SHERD_AUDIT_WHOLE * share +
                        byte_ms % SHERD_AUDIT_WHOLE * share / SHERD_AUDIT_WHOLE;
    int64_t earned = price_of(price, proved, SHERD_MIB_HOUR_BYTE_MS, &owner->earned_carry);

    owner->contributed_byte_ms += proved;
    owner->earned = MIN(owner->earned + earned, SHERD_CREDITS_MAX);
}

static void enter_reading(struct sheet *s, const struct sherd_ledger_reading *reading,
                          enum sherd_charges_scope scope)
{
    static const struct sherd_ledger_reading none;
    const struct sherd_books *books = s->draft->books;
    const struct sherd_ledger_reading *before =
        sherd_books_reading(books, reading->node, reading->ns);
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_READING, .reading = *reading};
    uint16_t payer = sherd_charges_payer(books, reading->ns);
    uint16_t owner = owner_of(books, reading->node);

    if (!before) before = &none;

    struct sherd_ledger_use use = use_since(&entry.reading, before);
    bool is_active = has_operations(&use) || reading->bytes != before->bytes;

    if (!is_active && !has_byte_time(&use) && reading->future_byte_ms == before->future_byte_ms)
        return;
    if (scope == SHERD_CHARGES_ACTIVITY && (payer == 0 || !is_active)) return;
    if (scope == SHERD_CHARGES_PRICED && payer == 0 && owner == 0) return;
    if (s->draft->entries_size + RESERVE_BYTES > s->draft->capacity ||
        sherd_draft_add(s->draft, &entry) != SHERD_LEDGER_SOUND)
        return;
    if (payer != 0) add_use(&s->tallies[payer].use, &use);
    if (owner != 0)
        add_earnings(&s->tallies[owner], sherd_charges_prices(books, payer)->mib_hour,
                     use.byte_ms + use.ttl_byte_ms, s->use->nodes[reading->node].share);
}

static void enter_result(struct sheet *s, uint16_t node, const struct sherd_meter_result *result,
                         enum sherd_charges_scope scope)
{
    for (uint16_t i = 0; result->start != 0 && i < result->count; i++) {
        const struct sherd_meter_reading *m = &result->readings[i];
        const struct sherd_ledger_reading *before =
            sherd_books_reading(s->draft->books, node, m->ns);
        struct sherd_ledger_reading reading = {
            .node = node,
            .ns = m->ns,
            .start = result->start,
            .counters = {m->reads, m->writes, m->deletes, m->held, m->held_ttl},
            .bytes = m->bytes,
            .future_byte_ms = m->future,
        };

        if (m->is_counting && before) {
            reading.bytes = before->bytes;
            reading.future_byte_ms = before->future_byte_ms;
        }
        if (s->use->nodes[node].is_gone) reading.future_byte_ms = reading.bytes = 0;
        if (sherd_namespaces_numbered(s->use->namespaces, m->ns)) enter_reading(s, &reading, scope);
    }
}

static void enter_node(struct sheet *s, uint16_t node, enum sherd_charges_scope scope)
{
    const struct sherd_node_use *use = &s->use->nodes[node];
    const struct sherd_books_node *entered = &s->draft->books->nodes[node];

    enter_result(s, node, &use->retired, MAX(scope, SHERD_CHARGES_PRICED));
    enter_result(s, node, &use->latest, scope);
    for (uint32_t i = 0; use->is_gone && i < entered->reading_count; i++) {
        struct sherd_ledger_reading empty = entered->readings[i];

        empty.future_byte_ms = empty.bytes = 0;
        enter_reading(s, &empty, scope);
    }
}

static void add_futures(struct sheet *s, const struct sherd_books_node *node)
{
    for (uint32_t i = 0; i < node->reading_count; i++) {
        uint16_t payer = sherd_charges_payer(s->draft->books, node->readings[i].ns);

        s->tallies[payer].future_byte_ms += node->readings[i].future_byte_ms;
    }
}

/* Money */

static void transfer(struct sherd_draft *draft, struct sherd_ledger_account from,
                     struct sherd_ledger_account to, uint8_t reason, int64_t amount)
{
    struct sherd_ledger_entry entry = {
        .kind = SHERD_ENTRY_TRANSFER,
        .transfer = {from, to, reason, MIN(amount, SHERD_CREDITS_MAX)}
    };

    while (entry.transfer.amount > 0 && sherd_draft_add(draft, &entry) != SHERD_LEDGER_SOUND)
        entry.transfer.amount /= 2;
}

static uint64_t whole_operations(uint64_t parts, uint64_t *carry)
{
    return (uint64_t)price_of(1, parts, SHERD_METER_PARTS, carry);
}

static int64_t price_of_operations(uint64_t price, uint64_t count)
{
    uint64_t carry = 0;

    return price_of(price, count, 1, &carry);
}

/* The escrow includes the remainder, so that the mere passing of time never moves money between it
 * and the balance. The time of a large value is metered as if it had no TTL, so what the escrow no
 * longer needs pays for such time before the rest is refunded. */
static void charge_storage(struct sherd_draft *draft, const struct tally *tally,
                           struct sherd_ledger_usage *usage)
{
    const struct sherd_ledger_account balance = {SHERD_LEDGER_BALANCE, usage->tenant};
    const struct sherd_ledger_account escrow = {SHERD_LEDGER_ESCROW, usage->tenant};
    const struct sherd_ledger_account house = {SHERD_LEDGER_OPERATOR, 0};
    uint64_t price = sherd_charges_prices(draft->books, usage->tenant)->mib_hour;
    int64_t due = price_of(price, tally->use.ttl_byte_ms, SHERD_MIB_HOUR_BYTE_MS,
                           &usage->carries[CARRY_HELD_TTL]);
    int64_t plain =
        price_of(price, tally->use.byte_ms, SHERD_MIB_HOUR_BYTE_MS, &usage->carries[CARRY_HELD]);
    uint64_t carry = usage->carries[CARRY_HELD_TTL];
    int64_t needed = due + price_of(price, tally->future_byte_ms, SHERD_MIB_HOUR_BYTE_MS, &carry);
    int64_t held = draft->books->tenants[usage->tenant].escrow;
    int64_t covered = MIN(plain, MAX(held - needed, 0));

    transfer(draft, balance, escrow, SHERD_LEDGER_HOLD, needed - held);
    transfer(draft, escrow, house, SHERD_LEDGER_STORAGE, due + covered);
    transfer(draft, balance, house, SHERD_LEDGER_STORAGE, plain - covered);
    transfer(draft, escrow, balance, SHERD_LEDGER_REFUND, held - needed - covered);
}

static void charge_tenant(struct sherd_draft *draft, uint16_t id, const struct tally *tally)
{
    const struct sherd_ledger_account balance = {SHERD_LEDGER_BALANCE, id};
    const struct sherd_ledger_account earnings = {SHERD_LEDGER_EARNINGS, id};
    const struct sherd_ledger_account house = {SHERD_LEDGER_OPERATOR, 0};
    const struct sherd_ledger_prices *prices = sherd_charges_prices(draft->books, id);
    struct sherd_ledger_entry entry = {
        .kind = SHERD_ENTRY_USE,
        .use = {
                .tenant = id, .use = tally->use, .contributed_byte_ms = tally->contributed_byte_ms}
    };
    struct sherd_ledger_use *use = &entry.use.use;
    uint64_t *carries = entry.use.carries;

    memcpy(carries, draft->books->tenants[id].carries, sizeof(entry.use.carries));
    carries[CARRY_EARNED] = tally->earned_carry;
    use->reads = whole_operations(use->reads, &carries[CARRY_READS]);
    use->writes = whole_operations(use->writes, &carries[CARRY_WRITES]);
    use->deletes = whole_operations(use->deletes, &carries[CARRY_DELETES]);
    transfer(draft, balance, house, SHERD_LEDGER_READS,
             price_of_operations(prices->read, use->reads));
    transfer(draft, balance, house, SHERD_LEDGER_WRITES,
             price_of_operations(prices->write, use->writes));
    charge_storage(draft, tally, &entry.use);
    transfer(draft, house, earnings, SHERD_LEDGER_EARN, tally->earned);
    if (has_operations(&tally->use) || has_byte_time(use) || tally->contributed_byte_ms != 0)
        sherd_draft_add(draft, &entry);
}

void sherd_charges_enter(struct sherd_draft *draft, const struct sherd_cluster_use *use,
                         enum sherd_charges_scope scope)
{
    const struct sherd_books *books = draft->books;
    struct sheet s = {.draft = draft, .use = use};

    for (uint16_t id = 1; id <= books->tenant_count; id++)
        s.tallies[id].earned_carry = books->tenants[id].carries[CARRY_EARNED];
    drop_gone_namespaces(&s);
    for (uint16_t node = 0; node < use->node_count; node++) {
        if (scope != SHERD_CHARGES_ESCROW) enter_node(&s, node, scope);
        add_futures(&s, &books->nodes[node]);
    }
    for (uint16_t id = 1; id <= books->tenant_count; id++)
        charge_tenant(draft, id, &s.tallies[id]);
}
