#include "coord/ledger/entry.h"

#include "coord/ledger/layout.h"

/* The offsets count from the start of the entry's union. */
#define F(record, name, type, member) SHERD_FIELD(struct sherd_ledger_##record, name, type, member)

static const struct sherd_field terms[] = {
    F(terms, "enabled", FLAG, is_on),
    F(terms, "mib_hour", NUMBER, prices.mib_hour),
    F(terms, "read", NUMBER, prices.read),
    F(terms, "write", NUMBER, prices.write),
};
static const struct sherd_field signer[] = {
    F(signer, "node", NUMBER, node),
    F(signer, "key", BYTES, key),
    F(signer, "certificate", BYTES, certificate),
};
static const struct sherd_field command[] = {
    F(command, "id", ID, id),
    F(command, "user", TEXT, user),
};
static const struct sherd_field name[] = {
    F(name, "tenant", NUMBER, tenant),
    F(name, "name", TEXT, name),
};
static const struct sherd_field renewal[] = {
    F(renewal, "tenant", NUMBER, tenant),
    F(renewal, "mib_hour", NUMBER, prices.mib_hour),
    F(renewal, "read", NUMBER, prices.read),
    F(renewal, "write", NUMBER, prices.write),
};
static const struct sherd_field ns[] = {
    F(assignment, "namespace", NUMBER, id),
    F(assignment, "tenant", NUMBER, tenant),
};
static const struct sherd_field drop[] = {
    F(assignment, "namespace", NUMBER, id),
};
static const struct sherd_field owner[] = {
    F(assignment, "node", NUMBER, id),
    F(assignment, "tenant", NUMBER, tenant),
};
static const struct sherd_field transfer[] = {
    F(transfer, "reason", REASON, reason),   F(transfer, "amount", NUMBER, amount),
    F(transfer, "from", ACCOUNT, from.kind), F(transfer, "from_tenant", NUMBER, from.tenant),
    F(transfer, "to", ACCOUNT, to.kind),     F(transfer, "to_tenant", NUMBER, to.tenant),
};
static const struct sherd_field reading[] = {
    F(reading, "node", NUMBER, node),
    F(reading, "namespace", NUMBER, ns),
    F(reading, "start", ID, start),
    F(reading, "reads", NUMBER, counters.reads),
    F(reading, "writes", NUMBER, counters.writes),
    F(reading, "deletes", NUMBER, counters.deletes),
    F(reading, "byte_ms", NUMBER, counters.byte_ms),
    F(reading, "ttl_byte_ms", NUMBER, counters.ttl_byte_ms),
    F(reading, "bytes", NUMBER, bytes),
    F(reading, "future_byte_ms", NUMBER, future_byte_ms),
};
static const struct sherd_field usage[] = {
    F(usage, "tenant", NUMBER, tenant),
    F(usage, "reads", NUMBER, use.reads),
    F(usage, "writes", NUMBER, use.writes),
    F(usage, "deletes", NUMBER, use.deletes),
    F(usage, "byte_ms", NUMBER, use.byte_ms),
    F(usage, "ttl_byte_ms", NUMBER, use.ttl_byte_ms),
    F(usage, "contributed_byte_ms", NUMBER, contributed_byte_ms),
    F(usage, "carries", NUMBERS, carries),
};

static const struct sherd_layout layouts[SHERD_ENTRY_KINDS_END] = {
    [SHERD_ENTRY_TERMS] = SHERD_LAYOUT("terms", terms),
    [SHERD_ENTRY_SIGNER] = SHERD_LAYOUT("signer", signer),
    [SHERD_ENTRY_COMMAND] = SHERD_LAYOUT("command", command),
    [SHERD_ENTRY_TENANT] = SHERD_LAYOUT("tenant", name),
    [SHERD_ENTRY_CONTRACT] = SHERD_LAYOUT("contract", renewal),
    [SHERD_ENTRY_USER] = SHERD_LAYOUT("user", name),
    [SHERD_ENTRY_NAMESPACE] = SHERD_LAYOUT("namespace", ns),
    [SHERD_ENTRY_DROP] = SHERD_LAYOUT("drop", drop),
    [SHERD_ENTRY_OWNER] = SHERD_LAYOUT("owner", owner),
    [SHERD_ENTRY_TRANSFER] = SHERD_LAYOUT("transfer", transfer),
    [SHERD_ENTRY_READING] = SHERD_LAYOUT("reading", reading),
    [SHERD_ENTRY_USE] = SHERD_LAYOUT("use", usage),
};

const struct sherd_layout *sherd_ledger_entry_layout(uint8_t kind)
{
    return kind != 0 && kind < SHERD_ENTRY_KINDS_END ? &layouts[kind] : NULL;
}

uint8_t *sherd_ledger_entry_put(uint8_t *at, const struct sherd_ledger_entry *entry)
{
    const struct sherd_layout *layout = sherd_ledger_entry_layout(entry->kind);

    at = sherd_bytes_put_u8(at, entry->kind);
    return layout ? sherd_layout_put(at, layout, entry->fields) : at;
}

bool sherd_ledger_entry_take(struct sherd_bytes_reader *in, struct sherd_ledger_entry *entry)
{
    if (sherd_bytes_left(in) == 0) return false;
    memset(entry, 0, sizeof(*entry));
    entry->kind = sherd_bytes_take_u8(in);

    const struct sherd_layout *layout = sherd_ledger_entry_layout(entry->kind);
    sherd_bytes_require(in, layout != NULL);
    if (layout) sherd_layout_take(in, layout, entry->fields);
    return !in->broken;
}

const char *sherd_ledger_account_name(uint8_t kind)
{
    static const char *const names[SHERD_LEDGER_ACCOUNT_KINDS] = {"world", "operator", "balance",
                                                                  "escrow", "earnings"};

    return kind < SHERD_LEDGER_ACCOUNT_KINDS ? names[kind] : "unknown";
}

const char *sherd_ledger_reason_name(uint8_t reason)
{
    static const char *const names[SHERD_LEDGER_REASONS] = {"pay_in", "reads",  "writes", "storage",
                                                            "hold",   "refund", "earn",   "settle"};

    return reason < SHERD_LEDGER_REASONS ? names[reason] : "unknown";
}
