/* accounts.h - tenants, prices and credit. See docs/accounting.md.
 *
 * All functions wait like sherd_run(), and return 0 or a negative errno. They ask the accountant,
 * which runs beside the keeper. A change needs an administrator, and is in the ledger when the
 * function reports OK. A tenant's user may read the prices and its own tenant. Amounts are whole
 * units of credit. */
#ifndef SHERD_ACCOUNTS_H
#define SHERD_ACCOUNTS_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SHERD_PRICE_UNCHANGED UINT64_MAX

struct sherd_price_list {
    uint64_t mib_hour; /* for 1 MiB of shards, held for one hour */
    uint64_t read, write;
};

struct sherd_account_result {
    /* BAD_ARGUMENT: the request is malformed. NOT_FOUND: there is no such tenant, namespace, node
     * or key. CONFLICT: accounting is off, or the accountant refuses. DENIED: the user may not do
     * this. Nothing has changed after these four. UNCERTAIN: a change may have taken effect. */
    enum sherd_outcome outcome;
    char why[512]; /* a sentence, or empty if the outcome says it all */
    char *json; /* an object, as `sherd ... --json` prints it; NULL unless OK; the caller frees */
};

/* Turns accounting on, or changes the prices that new contracts get. Reports as
 * sherd_accounting_describe() does. */
SHERD_API int sherd_accounting_on(struct sherd_client *c, const struct sherd_price_list *prices,
                                  struct sherd_account_result *out);

/* Stops charging and refusing. The ledger, the tenants and their balances stay. */
SHERD_API int sherd_accounting_off(struct sherd_client *c, struct sherd_account_result *out);

/* Whether accounting is on, and the cluster's prices. This is OK also while accounting is off. */
SHERD_API int sherd_accounting_describe(struct sherd_client *c, struct sherd_account_result *out);

/* Each member is a list with commas. NULL leaves that list as it is, and "" empties it. */
struct sherd_tenant_spec {
    const char *users;      /* "alice,bob" */
    const char *namespaces; /* "photos,logs" */
    const char *nodes;      /* the nodes that it contributes: "0,2,5-8" */
};

/* The first contract has the cluster's prices, except those that `prices` gives; it may be NULL.
 * These three report as sherd_tenant_describe() does. */
SHERD_API int sherd_tenant_create(struct sherd_client *c, const char *name,
                                  const struct sherd_tenant_spec *spec,
                                  const struct sherd_price_list *prices,
                                  struct sherd_account_result *out);

SHERD_API int sherd_tenant_set(struct sherd_client *c, const char *name,
                               const struct sherd_tenant_spec *spec,
                               struct sherd_account_result *out);

/* Replaces the contract with a new one, whose prices are chosen as for a new tenant. */
SHERD_API int sherd_tenant_renew(struct sherd_client *c, const char *name,
                                 const struct sherd_price_list *prices,
                                 struct sherd_account_result *out);

/* One tenant with its balances, contracts and use, or with `name` NULL all that the user may see,
 * as {"tenants": [...]}. */
SHERD_API int sherd_tenant_describe(struct sherd_client *c, const char *name,
                                    struct sherd_account_result *out);

/* Pays in. Calls with the same `reference`, such as the number of an invoice, take effect once, so
 * such a call can be repeated after UNCERTAIN. It may be NULL. Reports the tenant. */
SHERD_API int sherd_credit_add(struct sherd_client *c, const char *tenant, uint64_t amount,
                               const char *reference, struct sherd_account_result *out);

/* Moves the earnings of a tenant, or with NULL those of all tenants, to the balance. */
SHERD_API int sherd_settle(struct sherd_client *c, const char *tenant,
                           struct sherd_account_result *out);

/* The transfers that concern a tenant, the newest first, from the blocks below `before_height` (0:
 * from all). The member "next" is the height that gives older ones. `limit` may be 0. */
SHERD_API int sherd_tenant_statement(struct sherd_client *c, const char *name,
                                     uint64_t before_height, uint32_t limit,
                                     struct sherd_account_result *out);

struct sherd_ledger_blocks {
    void *data; /* the blocks as they are stored, one after another; the caller frees */
    size_t size, count;
};

/* Reads up to `limit` blocks (0: as many as one answer holds) from `height` on, without checking
 * them. It reads none only at the end of the ledger. out->json stays NULL. */
SHERD_API int sherd_ledger_read(struct sherd_client *c, uint64_t height, uint32_t limit,
                                struct sherd_ledger_blocks *blocks,
                                struct sherd_account_result *out);

/* The namespace supplies what is 0 or NULL. */
struct sherd_quote_spec {
    uint64_t size;      /* of the value, in bytes */
    uint64_t ttl_ms;    /* UINT64_MAX: it never expires, and the total is that of the write */
    const char *code;   /* "4+2" */
    const char *tenant; /* whose contract applies; without any, the cluster's prices do */
    uint32_t ns;        /* by sherd_ns_find(); 0: the client's */
};

/* The price of writing one value and holding it until it expires. */
SHERD_API int sherd_cost_quote(struct sherd_client *c, const struct sherd_quote_spec *spec,
                               struct sherd_account_result *out);

enum { SHERD_COST_KEYS_MAX = 100000 };

/* What a tenant's values cost to hold, key by key, for at most `limit` keys that begin with
 * `prefix`. This scans the tenant's namespaces, and needs the right to read them. The tenant
 * pays for these reads. */
SHERD_API int sherd_cost_by_key(struct sherd_client *c, const char *tenant,
                                struct sherd_bytes prefix, size_t limit,
                                struct sherd_account_result *out);

#ifdef __cplusplus
}
#endif

#endif
