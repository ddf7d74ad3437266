#include "server/accounts/audit/members.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/access/roster.h"
#include "coord/wire/account.h"

/* The caller frees out->users in every case. */
static enum sherd_outcome fetch_users(struct sherd_client *c, struct sherd_roster *out)
{
    struct sherd_user_list list = {0};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_user_list_update(c, &list, &outcome);

    *out = (struct sherd_roster){list.users, list.count};
    return rc < 0 ? SHERD_NO_MEMORY : outcome;
}

static enum sherd_outcome check_user(const struct sherd_user *user, const char *name,
                                     char fault[SHERD_MEMBERS_FAULT_SIZE])
{
    if (!user || user->role == SHERD_ROLE_NONE) {
        snprintf(fault, SHERD_MEMBERS_FAULT_SIZE,
                 "there is no user %s; add it first with `sherd user add`", name);
        return SHERD_NOT_FOUND;
    }
    if (user->role <= SHERD_ROLE_WRITER) return SHERD_OK;
    snprintf(fault, SHERD_MEMBERS_FAULT_SIZE,
             "the user %s has the role %s, and only readers and writers can belong to a tenant",
             name, sherd_role_name(user->role));
    return SHERD_BAD_ARGUMENT;
}

enum sherd_outcome sherd_members_check(struct sherd_client *c, const struct sherd_members *members,
                                       char fault[SHERD_MEMBERS_FAULT_SIZE])
{
    struct sherd_roster roster;

    fault[0] = '\0';
    if (members->user_count == 0) return SHERD_OK;
    if (members->ns_count > SHERD_USER_NS_MAX) {
        snprintf(fault, SHERD_MEMBERS_FAULT_SIZE,
                 "a tenant with users can have at most %d namespaces", SHERD_USER_NS_MAX);
        return SHERD_BAD_ARGUMENT;
    }

    enum sherd_outcome outcome = fetch_users(c, &roster);

    for (size_t i = 0; outcome == SHERD_OK && i < members->user_count; i++)
        outcome =
            check_user(sherd_roster_find(&roster, members->users[i]), members->users[i], fault);
    sherd_roster_fini(&roster);
    return outcome;
}

/* A record without namespaces may use all of them. A user who is to have none is therefore limited
 * to the ledger's, which is closed to readers and writers. */
static void set_namespaces(struct sherd_user *user, const struct sherd_members *members)
{
    memset(user->ns, 0, sizeof(user->ns));
    user->ns_count = 0;
    for (size_t i = 0; i < members->ns_count && i < SHERD_USER_NS_MAX; i++)
        strlcpy(user->ns[user->ns_count++], members->namespaces[i], sizeof(user->ns[0]));
    if (user->ns_count == 0)
        strlcpy(user->ns[user->ns_count++], SHERD_LEDGER_NAMESPACE, sizeof(user->ns[0]));
}

static enum sherd_outcome limit_user(struct sherd_client *c, const struct sherd_user *old,
                                     const struct sherd_members *members)
{
    enum sherd_outcome outcome = SHERD_OK;

    if (!old || old->role == SHERD_ROLE_NONE || old->role > SHERD_ROLE_WRITER) return SHERD_OK;

    struct sherd_user user = *old;

    set_namespaces(&user, members);
    if (sherd_roster_compare(&user, old) == 0) return SHERD_OK;
    return sherd_user_store(c, &user, &outcome) < 0 ? SHERD_NO_MEMORY : outcome;
}

enum sherd_outcome sherd_members_limit(struct sherd_client *c, const struct sherd_members *members)
{
    struct sherd_roster roster;

    if (members->user_count == 0) return SHERD_OK;

    enum sherd_outcome outcome = fetch_users(c, &roster);

    for (size_t i = 0; outcome == SHERD_OK && i < members->user_count; i++)
        outcome = limit_user(c, sherd_roster_find(&roster, members->users[i]), members);
    sherd_roster_fini(&roster);
    return outcome;
}
