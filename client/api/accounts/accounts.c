/* accounts.c - the calls that the accountant answers all by itself. */
#include <stdlib.h>
#include <string.h>

#include "client/api/accounts/ask.h"
#include "client/api/nodes.h"
#include "coord/base/bytes.h"

static_assert(SHERD_PRICE_UNCHANGED == SHERD_ACCOUNT_NO_PRICE, "one value has two names");

static int ask_with_prices(struct sherd_client *c, struct sherd_account_request *request,
                           const struct sherd_price_list *prices, struct sherd_account_result *out)
{
    if (prices) {
        request->price_mib_hour = prices->mib_hour;
        request->price_read = prices->read;
        request->price_write = prices->write;
    }
    return sherd_account_ask(c, request, out, NULL);
}

static int ask_about(struct sherd_client *c, uint8_t action, const char *tenant,
                     const struct sherd_price_list *prices, struct sherd_account_result *out)
{
    struct sherd_account_request request = sherd_account_request_of(action, tenant);

    /* To the accountant, an empty name would mean all tenants. */
    if (tenant && sherd_account_lacks_name(tenant, out)) return 0;
    return ask_with_prices(c, &request, prices, out);
}

int sherd_accounting_on(struct sherd_client *c, const struct sherd_price_list *prices,
                        struct sherd_account_result *out)
{
    return ask_about(c, SHERD_ACCOUNT_ON, NULL, prices, out);
}

int sherd_accounting_off(struct sherd_client *c, struct sherd_account_result *out)
{
    return ask_about(c, SHERD_ACCOUNT_OFF, NULL, NULL, out);
}

int sherd_accounting_describe(struct sherd_client *c, struct sherd_account_result *out)
{
    return ask_about(c, SHERD_ACCOUNT_STATE, NULL, NULL, out);
}

int sherd_tenant_describe(struct sherd_client *c, const char *name,
                          struct sherd_account_result *out)
{
    return ask_about(c, SHERD_ACCOUNT_TENANTS, name, NULL, out);
}

int sherd_tenant_renew(struct sherd_client *c, const char *name,
                       const struct sherd_price_list *prices, struct sherd_account_result *out)
{
    return ask_about(c, SHERD_ACCOUNT_RENEW, name ? name : "", prices, out);
}

int sherd_settle(struct sherd_client *c, const char *tenant, struct sherd_account_result *out)
{
    return ask_about(c, SHERD_ACCOUNT_SETTLE, tenant, NULL, out);
}

static int change_tenant(struct sherd_client *c, struct sherd_account_request *request,
                         const struct sherd_tenant_spec *spec,
                         const struct sherd_price_list *prices, struct sherd_account_result *out)
{
    if (!spec) return ask_with_prices(c, request, prices, out);

    bool has_nodes = spec->nodes && spec->nodes[strspn(spec->nodes, " \t\r\n")] != '\0';

    if (has_nodes && !sherd_nodes_parse(spec->nodes, request->nodes))
        return sherd_account_refuse(out, "the nodes must be ids of nodes, such as 0,2,5-8");
    request->users = sherd_account_text(spec->users);
    request->namespaces = sherd_account_text(spec->namespaces);
    if (spec->users) request->lists |= SHERD_ACCOUNT_USERS;
    if (spec->namespaces) request->lists |= SHERD_ACCOUNT_NAMESPACES;
    if (spec->nodes) request->lists |= SHERD_ACCOUNT_NODES;
    return ask_with_prices(c, request, prices, out);
}

int sherd_tenant_create(struct sherd_client *c, const char *name,
                        const struct sherd_tenant_spec *spec, const struct sherd_price_list *prices,
                        struct sherd_account_result *out)
{
    struct sherd_account_request request = sherd_account_request_of(SHERD_ACCOUNT_CREATE, name);

    return sherd_account_lacks_name(name, out) ? 0 : change_tenant(c, &request, spec, prices, out);
}

int sherd_tenant_set(struct sherd_client *c, const char *name, const struct sherd_tenant_spec *spec,
                     struct sherd_account_result *out)
{
    struct sherd_account_request request = sherd_account_request_of(SHERD_ACCOUNT_SET, name);

    return sherd_account_lacks_name(name, out) ? 0 : change_tenant(c, &request, spec, NULL, out);
}

int sherd_credit_add(struct sherd_client *c, const char *tenant, uint64_t amount,
                     const char *reference, struct sherd_account_result *out)
{
    struct sherd_account_request request = sherd_account_request_of(SHERD_ACCOUNT_CREDIT, tenant);

    if (sherd_account_lacks_name(tenant, out)) return 0;
    /* It would count as none, and a repeated payment would then be entered twice. */
    if (reference && reference[0] == '\0')
        return sherd_account_refuse(out, "the reference must not be empty");
    request.amount = amount;
    request.reference = sherd_account_text(reference);
    return sherd_account_ask(c, &request, out, NULL);
}

int sherd_tenant_statement(struct sherd_client *c, const char *name, uint64_t before_height,
                           uint32_t limit, struct sherd_account_result *out)
{
    struct sherd_account_request request = sherd_account_request_of(SHERD_ACCOUNT_STATEMENT, name);

    request.height = before_height;
    request.limit = limit;
    return sherd_account_lacks_name(name, out) ? 0 : sherd_account_ask(c, &request, out, NULL);
}

/* Removes the size that precedes each block, in place. */
static bool join_blocks(struct sherd_ledger_blocks *blocks)
{
    struct sherd_bytes_reader in =
        sherd_bytes_read((struct sherd_bytes){blocks->data, blocks->size});

    blocks->size = 0;
    while (sherd_bytes_left(&in) >= sizeof(uint32_t)) {
        uint32_t size = sherd_bytes_take_u32(&in);

        if (size > sherd_bytes_left(&in)) return false;
        memmove((uint8_t *)blocks->data + blocks->size, sherd_bytes_take(&in, size).data, size);
        blocks->size += size;
        blocks->count++;
    }
    return sherd_bytes_left(&in) == 0;
}

int sherd_ledger_read(struct sherd_client *c, uint64_t height, uint32_t limit,
                      struct sherd_ledger_blocks *blocks, struct sherd_account_result *out)
{
    struct sherd_account_request request = sherd_account_request_of(SHERD_ACCOUNT_BLOCKS, NULL);

    *blocks = (struct sherd_ledger_blocks){0};
    request.height = height;
    request.limit = limit;

    int rc = sherd_account_ask(c, &request, out, &blocks->size);

    blocks->data = out->json;
    out->json = NULL;
    if (!blocks->data || join_blocks(blocks)) return rc;
    free(blocks->data);
    *blocks = (struct sherd_ledger_blocks){0};
    out->outcome = SHERD_INCOMPATIBLE;
    return rc;
}
