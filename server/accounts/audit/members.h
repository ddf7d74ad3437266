/* members.h - limits the users of a tenant to its namespaces.
 *
 * It writes the limit into each user's record, which the servers and every port of the gateways
 * already enforce. The client must have an administrator's or a node's rights. Both functions wait
 * like sherd_run(), so the keeper's own thread must not call them. */
#ifndef SHERD_SERVER_ACCOUNTS_AUDIT_MEMBERS_H
#define SHERD_SERVER_ACCOUNTS_AUDIT_MEMBERS_H

#include <sherd/users.h>

enum { SHERD_MEMBERS_FAULT_SIZE = 192 };

struct sherd_members {
    const char *const *users;
    size_t user_count;
    const char *const *namespaces; /* with none, the users may use no namespace at all */
    size_t ns_count;
};

/* Whether the users can be limited; it changes nothing. NOT_FOUND: one does not exist or is
 * revoked. BAD_ARGUMENT: one has a role above writer, or there are too many namespaces. For those
 * two, `fault` gets a sentence for the operator. Any other outcome but OK is worth a retry. */
enum sherd_outcome sherd_members_check(struct sherd_client *c, const struct sherd_members *members,
                                       char fault[SHERD_MEMBERS_FAULT_SIZE]);

/* Limits each user to exactly these namespaces. It stores only the records that differ, so it may
 * be repeated, and it skips the users that sherd_members_check() would refuse. For users who leave
 * a tenant, call it without namespaces. Any outcome but OK is worth a retry. */
enum sherd_outcome sherd_members_limit(struct sherd_client *c, const struct sherd_members *members);

#endif
