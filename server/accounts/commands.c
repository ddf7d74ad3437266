#include "server/accounts/commands.h"

#include <bsd/string.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

struct command {
    struct sherd_draft *draft;
    const struct sherd_books *books; /* the draft's */
    const struct sherd_map *map;
    struct sherd_account_job *job;
    const struct sherd_account_request *request;
    uint16_t tenant;
};

/* Names */

void sherd_commands_copy_name(struct sherd_bytes text, char name[SHERD_LEDGER_NAME_BYTES])
{
    const unsigned char *bytes = text.data;
    size_t start = 0, end = text.size, size = 0;

    while (start < end && isspace(bytes[start]))
        start++;
    while (start < end && isspace(bytes[end - 1]))
        end--;
    memset(name, 0, SHERD_LEDGER_NAME_BYTES);
    while (start < end && bytes[start] != 0 && size < SHERD_LEDGER_NAME_BYTES - 2)
        name[size++] = (char)bytes[start++];
    if (start < end) name[size] = '?';
}

/* Takes the next name from a list with commas. False at its end. */
static bool next_name(struct sherd_bytes *list, char name[SHERD_LEDGER_NAME_BYTES])
{
    name[0] = '\0';
    while (list->size != 0 && name[0] == '\0') {
        const char *start = list->data, *comma = memchr(start, ',', list->size);
        size_t size = comma ? (size_t)(comma - start) : list->size;
        size_t taken = MIN(size + 1, list->size);

        sherd_commands_copy_name((struct sherd_bytes){start, size}, name);
        *list = (struct sherd_bytes){start + taken, list->size - taken};
    }
    return name[0] != '\0';
}

static bool has_name(struct sherd_bytes list, const char *wanted)
{
    char name[SHERD_LEDGER_NAME_BYTES];

    while (next_name(&list, name))
        if (strcmp(name, wanted) == 0) return true;
    return false;
}

uint16_t sherd_commands_find_tenant(const struct sherd_books *books,
                                    const struct sherd_account_request *request)
{
    char name[SHERD_LEDGER_NAME_BYTES];

    sherd_commands_copy_name(request->tenant, name);
    return sherd_books_find_tenant(books, name);
}

uint16_t sherd_commands_need_tenant(const struct sherd_books *books, struct sherd_account_job *job)
{
    uint16_t tenant = sherd_commands_find_tenant(books, &job->request);
    char name[SHERD_LEDGER_NAME_BYTES];

    if (tenant != 0) return tenant;
    sherd_commands_copy_name(job->request.tenant, name);
    sherd_account_job_fail(job, SHERD_NOT_FOUND,
                           "there is no tenant '%s'; `sherd tenant list` shows them", name);
    return 0;
}

/* Entries */

static bool add(const struct command *c, const struct sherd_ledger_entry *entry)
{
    enum sherd_ledger_fault fault = sherd_draft_add(c->draft, entry);

    return fault == SHERD_LEDGER_SOUND ||
           sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT, "the command %s",
                                  sherd_ledger_fault_text(fault));
}

static bool is_free(const struct command *c, uint16_t holder, const char *kind, const char *name)
{
    return holder == 0 || sherd_account_job_fail(c->job, SHERD_CONFLICT,
                                                 "the %s %s already belongs to the tenant %s", kind,
                                                 name, c->books->tenants[holder].name);
}

static bool take_price(const struct command *c, uint64_t given, uint64_t *price)
{
    if (given == SHERD_ACCOUNT_NO_PRICE) return true;
    *price = given;
    return given <= SHERD_CREDITS_MAX ||
           sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT, "a price can be at most %" PRId64,
                                  SHERD_CREDITS_MAX);
}

/* The request's prices, and the cluster's for those that it does not give. */
static bool take_prices(const struct command *c, struct sherd_ledger_prices *prices)
{
    *prices = c->books->terms.prices;
    return take_price(c, c->request->price_mib_hour, &prices->mib_hour) &&
           take_price(c, c->request->price_read, &prices->read) &&
           take_price(c, c->request->price_write, &prices->write);
}

static bool turn_on(const struct command *c)
{
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_TERMS, .terms.is_on = true};

    return take_prices(c, &entry.terms.prices) && add(c, &entry);
}

static bool turn_off(const struct command *c)
{
    const struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_TERMS,
                                             .terms.prices = c->books->terms.prices};

    return add(c, &entry);
}

static bool make_contract(const struct command *c)
{
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_CONTRACT, .contract.tenant = c->tenant};

    return take_prices(c, &entry.contract.prices) && add(c, &entry);
}

/* A tenant's lists. Removals go backwards, because they shorten the arrays of the books. */

static bool assign_user(const struct command *c, const char *name, uint16_t tenant)
{
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_USER, .user.tenant = tenant};

    strlcpy(entry.user.name, name, sizeof(entry.user.name));
    return add(c, &entry);
}

static bool add_user(const struct command *c, const char *name)
{
    uint16_t holder = sherd_books_tenant_of_user(c->books, name);

    if (holder == c->tenant) return true;
    if (strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-@") != strlen(name))
        return sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT,
                                      "'%s' is not a user's name, which has 1 to 63 of a-z, 0-9, "
                                      "'.', '_', '-' and '@'",
                                      name);
    if (c->books->user_count == SHERD_BOOKS_USERS_MAX)
        return sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT,
                                      "all tenants together can have at most %d users",
                                      SHERD_BOOKS_USERS_MAX);
    return is_free(c, holder, "user", name) && assign_user(c, name, c->tenant);
}

static bool set_users(const struct command *c)
{
    struct sherd_bytes list = c->request->users;
    char name[SHERD_LEDGER_NAME_BYTES];
    bool ok = true;

    for (uint32_t i = c->books->user_count; ok && i-- > 0;) {
        const struct sherd_ledger_name *user = &c->books->users[i];

        if (user->tenant == c->tenant && !has_name(list, user->name))
            ok = assign_user(c, user->name, 0);
    }
    while (ok && next_name(&list, name))
        ok = add_user(c, name);
    return ok;
}

static bool assign_namespace(const struct command *c, uint16_t id, uint16_t tenant)
{
    const struct sherd_ledger_entry entry = {
        .kind = SHERD_ENTRY_NAMESPACE, .ns = {id, tenant}
    };

    return add(c, &entry);
}

static bool add_namespace(const struct command *c, const char name[SHERD_LEDGER_NAME_BYTES])
{
    const struct sherd_namespace *ns = sherd_namespaces_named(&c->map->namespaces, name);

    if (!ns)
        return sherd_account_job_fail(c->job, SHERD_NOT_FOUND,
                                      "there is no namespace '%s'; create it first with "
                                      "`sherd ns create`",
                                      name);
    if (strcmp(name, SHERD_LEDGER_NAMESPACE) == 0)
        return sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT,
                                      "the ledger's namespace cannot belong to a tenant");
    if (ns->strategy == SHERD_STRATEGY_RAFT)
        return sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT,
                                      "%s is a Raft namespace, whose use is not metered", name);

    uint16_t holder = sherd_books_tenant_of_namespace(c->books, ns->id);

    return holder == c->tenant ||
           (is_free(c, holder, "namespace", name) && assign_namespace(c, ns->id, c->tenant));
}

static bool set_namespaces(const struct command *c)
{
    struct sherd_bytes list = c->request->namespaces;
    char name[SHERD_LEDGER_NAME_BYTES];
    bool ok = true;

    for (uint32_t i = c->books->namespace_count; ok && i-- > 0;) {
        struct sherd_ledger_assignment old = c->books->namespaces[i];
        const struct sherd_namespace *ns = sherd_namespaces_numbered(&c->map->namespaces, old.id);

        if (old.tenant == c->tenant && (!ns || !has_name(list, ns->name)))
            ok = assign_namespace(c, old.id, 0);
    }
    while (ok && next_name(&list, name))
        ok = add_namespace(c, name);
    return ok;
}

static bool set_node(const struct command *c, uint16_t node)
{
    bool is_wanted = c->request->nodes[node];
    uint16_t holder = c->books->nodes[node].owner;
    const struct sherd_ledger_entry entry = {
        .kind = SHERD_ENTRY_OWNER, .owner = {node, is_wanted ? c->tenant : 0}
    };
    char number[8];

    if (is_wanted == (holder == c->tenant)) return true;
    if (!is_wanted) return add(c, &entry);
    if (node >= c->map->node_count || c->map->nodes[node].state == SHERD_NODE_REMOVED)
        return sherd_account_job_fail(c->job, SHERD_NOT_FOUND, "there is no node %u", node);
    snprintf(number, sizeof(number), "%u", node);
    return is_free(c, holder, "node", number) && add(c, &entry);
}

static bool set_lists(const struct command *c)
{
    uint8_t lists = c->request->lists;

    for (uint16_t node = 0; (lists & SHERD_ACCOUNT_NODES) && node < SHERD_NODES_MAX; node++)
        if (!set_node(c, node)) return false;
    return (!(lists & SHERD_ACCOUNT_NAMESPACES) || set_namespaces(c)) &&
           (!(lists & SHERD_ACCOUNT_USERS) || set_users(c));
}

static bool create_tenant(struct command *c)
{
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_TENANT};
    char *name = entry.tenant.name;

    sherd_commands_copy_name(c->request->tenant, name);
    if (strlen(name) >= SHERD_NAMESPACE_BYTES_MAX || !sherd_namespace_is_name(name))
        return sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT,
                                      "a tenant's name has 1 to 31 of a-z, 0-9, '.', '_' and '-', "
                                      "and begins with a letter or a digit");
    if (sherd_books_find_tenant(c->books, name) != 0)
        return sherd_account_job_fail(c->job, SHERD_CONFLICT, "the tenant %s already exists", name);
    if (c->books->tenant_count == SHERD_LEDGER_TENANTS_MAX)
        return sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT, "there can be at most %d tenants",
                                      SHERD_LEDGER_TENANTS_MAX);
    c->tenant = entry.tenant.tenant = (uint16_t)(c->books->tenant_count + 1);
    return add(c, &entry) && make_contract(c) && set_lists(c);
}

/* Money */

static bool pay_in(const struct command *c)
{
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_TRANSFER};

    if (c->request->amount == 0 || c->request->amount > SHERD_CREDITS_MAX)
        return sherd_account_job_fail(c->job, SHERD_BAD_ARGUMENT, "an amount is from 1 to %" PRId64,
                                      SHERD_CREDITS_MAX);
    entry.transfer = (struct sherd_ledger_transfer){
        .from = {SHERD_LEDGER_WORLD,   0        },
        .to = {SHERD_LEDGER_BALANCE, c->tenant},
        .reason = SHERD_LEDGER_PAY_IN,
        .amount = (int64_t)c->request->amount,
    };
    return add(c, &entry);
}

static bool settle(const struct command *c)
{
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_TRANSFER};

    for (uint16_t id = 1; id <= c->books->tenant_count; id++) {
        entry.transfer = (struct sherd_ledger_transfer){
            .from = {SHERD_LEDGER_EARNINGS, id},
            .to = {SHERD_LEDGER_BALANCE,  id},
            .reason = SHERD_LEDGER_SETTLE,
            .amount = c->books->tenants[id].earnings,
        };
        if ((c->tenant == 0 || c->tenant == id) && !add(c, &entry)) return false;
    }
    return true;
}

static bool find_tenant(struct command *c)
{
    c->tenant = sherd_commands_need_tenant(c->books, c->job);
    return c->tenant != 0;
}

static bool begin(const struct command *c)
{
    struct sherd_ledger_entry entry = {.kind = SHERD_ENTRY_COMMAND, .command.id = c->request->id};

    strlcpy(entry.command.user, c->job->rights.name, sizeof(entry.command.user));
    return add(c, &entry);
}

/* A restored ledger */

static bool drop(const struct command *c, uint16_t ns)
{
    return add(c, &(struct sherd_ledger_entry){.kind = SHERD_ENTRY_DROP, .drop.id = ns});
}

static bool set_owner(const struct command *c, uint16_t node, uint16_t tenant)
{
    const struct sherd_ledger_entry entry = {
        .kind = SHERD_ENTRY_OWNER, .owner = {node, tenant}
    };

    return c->books->nodes[node].owner == tenant || add(c, &entry);
}

/* The numbers in the books may be those of other namespaces and nodes here. */
static bool forget_cluster(const struct command *c)
{
    bool ok = true;

    while (ok && c->books->namespace_count > 0)
        ok = drop(c, c->books->namespaces[0].id);
    for (uint16_t node = 0; ok && node < SHERD_NODES_MAX; node++) {
        while (ok && c->books->nodes[node].reading_count > 0)
            ok = drop(c, c->books->nodes[node].readings[0].ns);
        ok = ok && set_owner(c, node, 0);
    }
    return ok;
}

/* The namespace that has the name which went with this number, or NULL. */
static const struct sherd_namespace *find_successor(const struct command *c, uint16_t id)
{
    struct sherd_bytes list = c->request->namespaces;
    char item[SHERD_LEDGER_NAME_BYTES];

    while (next_name(&list, item)) {
        char *sign = strchr(item, '=');

        if (!sign || strtoul(sign + 1, NULL, 10) != id) continue;
        memset(sign, 0, strlen(sign));

        const struct sherd_namespace *ns = sherd_namespaces_named(&c->map->namespaces, item);

        return ns && ns->k != 0 && ns->strategy != SHERD_STRATEGY_RAFT &&
                       strcmp(item, SHERD_LEDGER_NAMESPACE) != 0
                   ? ns
                   : NULL;
    }
    return NULL;
}

bool sherd_commands_adopt(struct sherd_draft *draft, const struct sherd_map *map,
                          const struct sherd_cluster_use *use, struct sherd_account_job *job)
{
    const struct command c = {draft, draft->books, map, job, &job->request, 0};
    struct sherd_ledger_assignment assigned[SHERD_NAMESPACES_MAX];
    uint16_t owners[SHERD_NODES_MAX];
    uint32_t count = c.books->namespace_count;

    memcpy(assigned, c.books->namespaces, sizeof(assigned));
    for (uint16_t node = 0; node < SHERD_NODES_MAX; node++)
        owners[node] = c.books->cluster == map->cluster ? c.books->nodes[node].owner : 0;

    bool ok = begin(&c) && forget_cluster(&c);

    if (ok) sherd_charges_enter(draft, use, SHERD_CHARGES_ALL);
    for (uint32_t i = 0; ok && i < count; i++) {
        const struct sherd_namespace *ns = find_successor(&c, assigned[i].id);

        ok = !ns || assign_namespace(&c, ns->id, assigned[i].tenant);
    }
    for (uint16_t node = 0; ok && node < SHERD_NODES_MAX; node++)
        ok = set_owner(&c, node, owners[node]);
    if (ok) sherd_charges_enter(draft, use, SHERD_CHARGES_ESCROW);
    return ok;
}

bool sherd_commands_enter(struct sherd_draft *draft, const struct sherd_map *map,
                          struct sherd_account_job *job)
{
    struct command c = {draft, draft->books, map, job, &job->request, 0};

    if (!begin(&c)) return false;
    switch (job->request.action) {
    case SHERD_ACCOUNT_ON: return turn_on(&c);
    case SHERD_ACCOUNT_OFF: return turn_off(&c);
    case SHERD_ACCOUNT_CREATE: return create_tenant(&c);
    case SHERD_ACCOUNT_SET: return find_tenant(&c) && set_lists(&c);
    case SHERD_ACCOUNT_RENEW: return find_tenant(&c) && make_contract(&c);
    case SHERD_ACCOUNT_CREDIT: return find_tenant(&c) && pay_in(&c);
    default: return (job->request.tenant.size == 0 || find_tenant(&c)) && settle(&c);
    }
}
