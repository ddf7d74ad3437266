#include "server/accounts/views.h"

#include <stdlib.h>
#include <sys/param.h>

#include "coord/base/bytes.h"
#include "server/accounts/charges.h"
#include "server/accounts/commands.h"

enum { HOUR_MS = 3600000, PRICES_BYTES = 2 + 3 * 8 };

json_t *sherd_views_append(json_t *array, json_t *element)
{
    if (json_array_append_new(array, element) == 0) return array;
    json_decref(array);
    return NULL;
}

void sherd_views_answer_json(struct sherd_account_job *job, json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT);

    sherd_account_job_answer(job, text, text ? strlen(text) : 0);
    json_decref(json);
}

static bool may_see(const struct sherd_books *books, const struct sherd_rights *rights,
                    uint16_t tenant)
{
    return rights->role >= SHERD_ROLE_GATEWAY ||
           (tenant != 0 && sherd_books_tenant_of_user(books, rights->name) == tenant);
}

uint16_t sherd_views_need_tenant(const struct sherd_books *books, struct sherd_account_job *job)
{
    if (may_see(books, &job->rights, sherd_commands_find_tenant(books, &job->request)))
        return sherd_commands_need_tenant(books, job);
    sherd_account_job_fail(job, SHERD_DENIED, "a user may see only its own tenant");
    return 0;
}

static json_int_t number(sherd_wide value) { return (json_int_t)MIN(value, INT64_MAX); }

static json_t *prices_json(const struct sherd_ledger_prices *p)
{
    return json_pack("{sI sI sI}", "mib_hour", number(p->mib_hour), "read", number(p->read),
                     "write", number(p->write));
}

static json_t *state_json(const struct sherd_books *books, const struct sherd_rights *rights)
{
    bool sees_all = rights->role >= SHERD_ROLE_GATEWAY;

    return json_pack("{sb so sI sI so* so*}", "enabled", books->terms.is_on, "prices",
                     prices_json(&books->terms.prices), "height", number(books->blocks),
                     "tenant_count", number(books->tenant_count), "paid_in",
                     sees_all ? json_integer(-books->world) : NULL, "operator",
                     sees_all ? json_integer(books->operator_balance) : NULL);
}

/* A tenant */

static json_t *users_json(const struct sherd_books *books, uint16_t tenant)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < books->user_count; i++)
        if (books->users[i].tenant == tenant)
            list = sherd_views_append(list, json_string(books->users[i].name));
    return list;
}

static json_t *namespaces_json(const struct sherd_books *books, const struct sherd_namespaces *all,
                               uint16_t tenant)
{
    json_t *list = json_array();

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        if (ns->k != 0 && sherd_books_tenant_of_namespace(books, ns->id) == tenant)
            list = sherd_views_append(list, json_string(ns->name));
    return list;
}

static json_t *nodes_json(const struct sherd_books *books, uint16_t tenant)
{
    json_t *list = json_array();

    for (int node = 0; node < SHERD_NODES_MAX; node++)
        if (books->nodes[node].owner == tenant) list = sherd_views_append(list, json_integer(node));
    return list;
}

static json_t *contracts_json(const struct sherd_books_tenant *t)
{
    json_t *list = json_array();

    for (uint32_t i = MIN(t->contract_count, SHERD_BOOKS_CONTRACTS); i-- > 0;) {
        const struct sherd_books_contract *c = &t->contracts[i];

        list = sherd_views_append(
            list, json_pack("{sI sI so so}", "id", number(c->number), "start_ms",
                            number(c->start_ms), "prices", prices_json(&c->prices), "renewed_by",
                            c->replaced_by != 0 ? json_integer(c->replaced_by) : json_null()));
    }
    return list;
}

static sherd_wide bytes_held(const struct sherd_books *books, uint16_t tenant)
{
    sherd_wide bytes = 0;

    for (uint32_t i = 0; i < books->namespace_count; i++) {
        const struct sherd_ledger_assignment *ns = &books->namespaces[i];

        for (uint16_t node = 0; ns->tenant == tenant && node < SHERD_NODES_MAX; node++) {
            const struct sherd_ledger_reading *reading = sherd_books_reading(books, node, ns->id);

            bytes += reading ? reading->bytes : 0;
        }
    }
    return bytes;
}

static json_t *use_json(const struct sherd_books *books, uint16_t tenant)
{
    const struct sherd_ledger_use *use = &books->tenants[tenant].use;

    return json_pack("{sI sI sI sI sI}", "reads", number(use->reads), "writes", number(use->writes),
                     "deletes", number(use->deletes), "byte_hours",
                     number((use->byte_ms + use->ttl_byte_ms) / HOUR_MS), "bytes_held",
                     number(bytes_held(books, tenant)));
}

static json_t *totals_json(const int64_t *totals)
{
    sherd_wide charged = (sherd_wide)totals[SHERD_LEDGER_READS] +
                         (sherd_wide)totals[SHERD_LEDGER_WRITES] +
                         (sherd_wide)totals[SHERD_LEDGER_STORAGE];

    return json_pack("{sI sI sI sI}", "paid_in", (json_int_t)totals[SHERD_LEDGER_PAY_IN], "charged",
                     number(charged), "refunded", (json_int_t)totals[SHERD_LEDGER_REFUND], "earned",
                     (json_int_t)totals[SHERD_LEDGER_EARN]);
}

static json_t *tenant_json(const struct sherd_books *books, const struct sherd_namespaces *all,
                           uint16_t id)
{
    const struct sherd_books_tenant *t = &books->tenants[id];

    return json_pack("{ss si so so so sI sI sI sI so so so so}", "name", t->name, "id", (int)id,
                     "users", users_json(books, id), "namespaces", namespaces_json(books, all, id),
                     "nodes", nodes_json(books, id), "balance", (json_int_t)t->balance, "escrow",
                     (json_int_t)t->escrow, "earnings", (json_int_t)t->earnings, "available",
                     (json_int_t)sherd_charges_available(t), "prices",
                     prices_json(sherd_charges_prices(books, id)), "contracts", contracts_json(t),
                     "use", use_json(books, id), "totals", totals_json(t->totals));
}

/* Answers */

/* With `only` 0, it lists all that the user may see. */
static json_t *tenants_json(const struct sherd_books *books, const struct sherd_namespaces *all,
                            const struct sherd_rights *rights, uint16_t only)
{
    json_t *list = json_array();

    for (uint16_t id = 1; id <= books->tenant_count; id++)
        if ((only == 0 || only == id) && may_see(books, rights, id))
            list = sherd_views_append(list, tenant_json(books, all, id));
    return json_pack("{so}", "tenants", list);
}

static uint16_t payer_of_named(const struct sherd_books *books, const struct sherd_namespaces *all,
                               const struct sherd_account_job *job)
{
    char name[SHERD_LEDGER_NAME_BYTES];

    sherd_commands_copy_name(job->request.namespaces, name);

    const struct sherd_namespace *ns = name[0] ? sherd_namespaces_named(all, name) : NULL;

    if (!ns || !sherd_rights_has_namespace(&job->rights, ns->id)) return 0;
    return sherd_charges_payer(books, ns->id);
}

static void answer_prices(const struct sherd_books *books, uint16_t tenant,
                          struct sherd_account_job *job)
{
    const struct sherd_ledger_prices *prices = sherd_charges_prices(books, tenant);
    uint8_t *content = malloc(PRICES_BYTES);

    sherd_account_job_answer(job, content, PRICES_BYTES);
    if (!content) return;
    content = sherd_bytes_put_u64(sherd_bytes_put_u16(content, tenant), prices->mib_hour);
    sherd_bytes_put_u64(sherd_bytes_put_u64(content, prices->read), prices->write);
}

void sherd_views_answer(const struct sherd_books *books, const struct sherd_namespaces *namespaces,
                        struct sherd_account_job *job)
{
    uint8_t action = job->request.action;

    if (action == SHERD_ACCOUNT_STATE || action == SHERD_ACCOUNT_ON ||
        action == SHERD_ACCOUNT_OFF || action >= SHERD_ACCOUNT_BEGIN_RESTORE) {
        sherd_views_answer_json(job, state_json(books, &job->rights));
        return;
    }

    uint16_t tenant = job->request.tenant.size != 0 ? sherd_views_need_tenant(books, job) : 0;

    if (job->outcome != SHERD_OK) return;
    if (action == SHERD_ACCOUNT_PRICES)
        answer_prices(books, tenant != 0 ? tenant : payer_of_named(books, namespaces, job), job);
    else if (tenant == 0 || action == SHERD_ACCOUNT_SETTLE)
        sherd_views_answer_json(job, tenants_json(books, namespaces, &job->rights, tenant));
    else
        sherd_views_answer_json(job, tenant_json(books, namespaces, tenant));
}
