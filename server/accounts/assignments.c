#include "server/accounts/assignments.h"

#include <bsd/string.h>

#include "client/api/client.h"
#include "client/api/map_change.h"
#include "coord/membership/map_codec.h"
#include "server/accounts/audit/members.h"
#include "server/accounts/charges.h"

static const struct sherd_namespaces *namespaces_of(const struct sherd_client *c)
{
    return &sherd_engine_map(sherd_client_engine(c))->namespaces;
}

/* The map */

static bool is_in(const struct sherd_map *map, const void *context)
{
    const struct sherd_namespace_change *change = context;
    const struct sherd_namespace *ns = sherd_namespaces_named(&map->namespaces, change->ns.name);

    return ns && ns->tenant == change->ns.tenant;
}

static enum sherd_outcome change_map(struct sherd_client *c,
                                     const struct sherd_namespace_change *change)
{
    uint8_t body[SHERD_NAMESPACE_CHANGE_BYTES_MAX];
    const struct sherd_map_change request = {
        SHERD_NAMESPACE, {body, sherd_namespace_change_encode(change, body)},
         is_in, change
    };
    enum sherd_outcome outcome = SHERD_OK;

    return sherd_map_change_make(c, &request, &outcome) < 0 ? SHERD_NO_MEMORY : outcome;
}

enum sherd_outcome sherd_assignments_create_ledger(struct sherd_client *c)
{
    const struct sherd_namespace *first = &namespaces_of(c)->list[0];
    const struct sherd_namespace_change change = {
        .action = SHERD_NAMESPACE_CREATE,
        .ns = {.name = SHERD_LEDGER_NAMESPACE,
               .k = first->k,
               .m = first->m,
               .kind = SHERD_STORE,
               .tier = SHERD_TIER_DISK}
    };

    return change_map(c, &change);
}

enum sherd_outcome sherd_assignments_update_map(struct sherd_client *c,
                                                const struct sherd_books *books)
{
    enum sherd_outcome outcome = SHERD_OK;

    for (uint16_t i = 0; outcome == SHERD_OK && i < namespaces_of(c)->count; i++) {
        const struct sherd_namespace *ns = &namespaces_of(c)->list[i];
        struct sherd_namespace_change change = {.action = SHERD_NAMESPACE_SET,
                                                .rules = SHERD_RULE_TENANT,
                                                .ns.tenant =
                                                    books ? sherd_charges_payer(books, ns->id) : 0};

        if (ns->k == 0 || ns->tenant == change.ns.tenant) continue;
        memcpy(change.ns.name, ns->name, sizeof(change.ns.name));
        outcome = change_map(c, &change);
    }
    return outcome;
}

/* The users */

struct roll {
    struct sherd_members members;
    const char *users[SHERD_BOOKS_USERS_MAX];
    const char *namespaces[SHERD_NAMESPACES_MAX];
    char names[SHERD_NAMESPACES_MAX][SHERD_NAMESPACE_BYTES_MAX]; /* a poll may replace the map */
};

/* Starts a roll with the tenant's users, except those that it has in `others`, which may be NULL.
 */
static void list_users(struct roll *roll, const struct sherd_books *books, uint16_t tenant,
                       const struct sherd_books *others)
{
    roll->members = (struct sherd_members){.users = roll->users, .namespaces = roll->namespaces};
    for (uint32_t i = 0; i < books->user_count; i++) {
        const struct sherd_ledger_name *user = &books->users[i];

        if (user->tenant == tenant &&
            (!others || sherd_books_tenant_of_user(others, user->name) != tenant))
            roll->users[roll->members.user_count++] = user->name;
    }
}

static void list_namespaces(struct roll *roll, const struct sherd_books *books, uint16_t tenant,
                            const struct sherd_namespaces *all)
{
    for (uint32_t i = 0; i < books->namespace_count; i++) {
        const struct sherd_namespace *ns = sherd_namespaces_numbered(all, books->namespaces[i].id);

        if (!ns || books->namespaces[i].tenant != tenant) continue;
        memcpy(roll->names[i], ns->name, sizeof(roll->names[i]));
        roll->namespaces[roll->members.ns_count++] = roll->names[i];
    }
}

enum sherd_outcome sherd_assignments_update_users(struct sherd_client *c,
                                                  const struct sherd_books *books)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct roll roll;

    for (uint16_t tenant = 1; outcome == SHERD_OK && tenant <= books->tenant_count; tenant++) {
        list_users(&roll, books, tenant, NULL);
        list_namespaces(&roll, books, tenant, namespaces_of(c));
        outcome = sherd_members_limit(c, &roll.members);
    }
    return outcome;
}

bool sherd_assignments_prepare_users(struct sherd_client *c, const struct sherd_books *before,
                                     const struct sherd_books *after, uint16_t tenant,
                                     struct sherd_account_job *job)
{
    char fault[SHERD_MEMBERS_FAULT_SIZE];
    struct roll roll;

    list_users(&roll, after, tenant, NULL);
    list_namespaces(&roll, after, tenant, namespaces_of(c));
    /* A user who was revoked since joining is no reason to refuse, but too many namespaces are. */
    if (roll.members.ns_count <= SHERD_USER_NS_MAX) list_users(&roll, after, tenant, before);

    enum sherd_outcome outcome = sherd_members_check(c, &roll.members, fault);

    if (fault[0] != '\0') return sherd_account_job_fail(job, outcome, "%s", fault);
    list_users(&roll, before, tenant, after);
    if (outcome == SHERD_OK) outcome = sherd_members_limit(c, &roll.members);
    return outcome == SHERD_OK ||
           sherd_account_job_fail(job, SHERD_NO_QUORUM, "the users are out of reach: %s",
                                  sherd_outcome_text(outcome));
}
