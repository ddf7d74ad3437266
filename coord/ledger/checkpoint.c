#include "coord/ledger/checkpoint.h"

#include "coord/ledger/layout.h"

#define MAGIC                   "SLC1"
#define F(record, type, member) SHERD_FIELD(struct sherd_##record, #member, type, member)

enum { MAGIC_BYTES = sizeof(MAGIC) - 1 };

static const struct sherd_field books_fields[] = {
    F(books, NUMBER, blocks),           F(books, NUMBER, cluster),
    F(books, NUMBER, time_ms),          F(books, BYTES, head),
    F(books, BYTES, authority),         F(books, NUMBER, world),
    F(books, NUMBER, operator_balance), F(books, NUMBER, tenant_count),
    F(books, NUMBER, user_count),       F(books, NUMBER, namespace_count),
    F(books, NUMBER, command_count),
};
static const struct sherd_field tenant_fields[] = {
    F(books_tenant, TEXT, name),
    F(books_tenant, NUMBER, created_ms),
    F(books_tenant, NUMBER, balance),
    F(books_tenant, NUMBER, escrow),
    F(books_tenant, NUMBER, earnings),
    F(books_tenant, NUMBERS, totals),
    F(books_tenant, NUMBER, use.reads),
    F(books_tenant, NUMBER, use.writes),
    F(books_tenant, NUMBER, use.deletes),
    F(books_tenant, NUMBER, use.byte_ms),
    F(books_tenant, NUMBER, use.ttl_byte_ms),
    F(books_tenant, NUMBER, contributed_byte_ms),
    F(books_tenant, NUMBERS, carries),
    F(books_tenant, NUMBER, contract_count),
};
static const struct sherd_field contract_fields[] = {
    F(books_contract, NUMBER, number),          F(books_contract, NUMBER, replaced_by),
    F(books_contract, NUMBER, start_ms),        F(books_contract, NUMBER, end_ms),
    F(books_contract, NUMBER, prices.mib_hour), F(books_contract, NUMBER, prices.read),
    F(books_contract, NUMBER, prices.write),
};
static const struct sherd_field node_fields[] = {
    F(books_node, NUMBER, owner),
    F(books_node, FLAG, may_sign),
    F(books_node, BYTES, key),
    F(books_node, NUMBER, reading_count),
};
static const struct sherd_field command_fields[] = {
    {"id", SHERD_FIELD_NUMBER, 0, sizeof(uint64_t)}
};

static const struct sherd_layout books_layout = SHERD_LAYOUT("books", books_fields),
                                 tenant_layout = SHERD_LAYOUT("tenant", tenant_fields),
                                 contract_layout = SHERD_LAYOUT("contract", contract_fields),
                                 node_layout = SHERD_LAYOUT("node", node_fields),
                                 command_layout = SHERD_LAYOUT("command", command_fields);

/* Measuring, writing and reading visit the same records in the same order. A visitor is given each
 * record's offset in the books. When it reads, it fills in the counts of the tables that follow. */
struct visitor {
    void (*visit)(struct visitor *v, const struct sherd_layout *layout, size_t offset);
    const struct sherd_books *books;
    bool is_invalid;
    size_t bound;                 /* when measuring */
    uint8_t *out;                 /* when writing */
    struct sherd_bytes_reader in; /* when reading */
    struct sherd_books *filled;   /* when reading: `books` again */
};

static void visit(struct visitor *v, const struct sherd_layout *layout, const void *record)
{
    v->visit(v, layout, (size_t)((const uint8_t *)record - (const uint8_t *)v->books));
}

/* A count or an id that has been visited, or 0 if it is too large. */
static size_t checked(struct visitor *v, size_t number, size_t max)
{
    v->is_invalid = v->is_invalid || number > max;
    return number > max ? 0 : number;
}

static void visit_tenants(struct visitor *v)
{
    const struct sherd_books *b = v->books;
    size_t tenants = checked(v, b->tenant_count, SHERD_LEDGER_TENANTS_MAX);

    for (size_t id = 0; id <= tenants; id++) {
        visit(v, &tenant_layout, &b->tenants[id]);
        for (size_t i = 0; i < checked(v, b->tenants[id].contract_count, SHERD_BOOKS_CONTRACTS);
             i++)
            visit(v, &contract_layout, &b->tenants[id].contracts[i]);
    }
    for (size_t i = 0; i < checked(v, b->user_count, SHERD_BOOKS_USERS_MAX); i++) {
        visit(v, sherd_ledger_entry_layout(SHERD_ENTRY_USER), &b->users[i]);
        checked(v, b->users[i].tenant, tenants);
    }
    for (size_t i = 0; i < checked(v, b->namespace_count, SHERD_NAMESPACES_MAX); i++) {
        visit(v, sherd_ledger_entry_layout(SHERD_ENTRY_NAMESPACE), &b->namespaces[i]);
        checked(v, b->namespaces[i].tenant, tenants);
    }
}

static void visit_books(struct visitor *v)
{
    const struct sherd_books *b = v->books;

    visit(v, &books_layout, b);
    visit(v, sherd_ledger_entry_layout(SHERD_ENTRY_TERMS), &b->terms);
    visit_tenants(v);
    for (size_t i = 0; i < b->command_count && i < SHERD_BOOKS_COMMANDS; i++)
        visit(v, &command_layout, &b->commands[i]);
    for (const struct sherd_books_node *node = b->nodes; node < b->nodes + SHERD_NODES_MAX;
         node++) {
        visit(v, &node_layout, node);
        checked(v, node->owner, b->tenant_count);
        for (size_t i = 0; i < checked(v, node->reading_count, SHERD_NAMESPACES_MAX); i++)
            visit(v, sherd_ledger_entry_layout(SHERD_ENTRY_READING), &node->readings[i]);
    }
}

static void measure(struct visitor *v, const struct sherd_layout *layout, size_t offset)
{
    (void)offset;
    for (size_t i = 0; i < layout->count; i++)
        v->bound += 2 * layout->fields[i].size;
}

static void put(struct visitor *v, const struct sherd_layout *layout, size_t offset)
{
    v->out = sherd_layout_put(v->out, layout, (const uint8_t *)v->books + offset);
}

static void take(struct visitor *v, const struct sherd_layout *layout, size_t offset)
{
    sherd_layout_take(&v->in, layout, (uint8_t *)v->filled + offset);
}

size_t sherd_checkpoint_bound(const struct sherd_books *books)
{
    struct visitor v = {.visit = measure, .books = books};

    visit_books(&v);
    return MAGIC_BYTES + v.bound + SHERD_LEDGER_HASH_BYTES;
}

size_t sherd_checkpoint_write(const struct sherd_books *books,
                              const struct sherd_ledger_crypto *crypto, uint8_t *out)
{
    struct visitor v = {.visit = put, .books = books};

    v.out = sherd_bytes_put(out, (struct sherd_bytes){MAGIC, MAGIC_BYTES});
    visit_books(&v);

    size_t size = (size_t)(v.out - out);
    crypto->hash((struct sherd_bytes){out, size}, v.out);
    return size + SHERD_LEDGER_HASH_BYTES;
}

bool sherd_checkpoint_read(struct sherd_books *books, const struct sherd_ledger_crypto *crypto,
                           struct sherd_bytes in)
{
    uint8_t hash[SHERD_LEDGER_HASH_BYTES];

    if (in.size < MAGIC_BYTES + sizeof(hash) || memcmp(in.data, MAGIC, MAGIC_BYTES) != 0)
        return false;
    in.size -= sizeof(hash);
    crypto->hash(in, hash);
    if (memcmp(hash, (const uint8_t *)in.data + in.size, sizeof(hash)) != 0) return false;

    struct visitor v = {.visit = take, .books = books, .in = sherd_bytes_read(in), .filled = books};
    sherd_bytes_take(&v.in, MAGIC_BYTES);
    visit_books(&v);
    return !v.is_invalid && !v.in.broken && sherd_bytes_left(&v.in) == 0 &&
           sherd_books_are_balanced(books);
}
