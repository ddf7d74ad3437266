/* rights.h - decides whether a user may make a request, and which keys it may see.
 *
 * One table names the least role for each kind of request and of LIST, and what the request
 * touches. A request without a row is denied. The service and the keeper both ask here, before they
 * do anything for a request. Nothing here has state, and nothing compares names. */
#ifndef SHERD_SERVER_ACCESS_RIGHTS_H
#define SHERD_SERVER_ACCESS_RIGHTS_H

#include <sherd/users.h>

#include "coord/map/namespace.h"
#include "coord/wire/message.h"

/* What one user may do under one map. All zero is no right at all. */
struct sherd_rights {
    enum sherd_role role;
    bool is_limited; /* to the namespaces in `ns`, of which there may be none */
    uint8_t ns_count;
    uint16_t ns[SHERD_USER_NS_MAX]; /* their ids */
    uint16_t closed_ns;             /* the id of the ledger's, if the user may not use it; or 0 */
    uint8_t public_key[SHERD_CURVE_KEY_SIZE];
    char name[SHERD_USER_NAME_SIZE];
};

/* Of a server's own threads, and of everybody in a cluster without keys. */
extern const struct sherd_rights sherd_all_rights;

void sherd_rights_init(struct sherd_rights *rights, const struct sherd_user *user,
                       const struct sherd_namespaces *namespaces);

enum sherd_permission {
    SHERD_PERMITTED,
    SHERD_FORBIDDEN,
    /* The key or the partition is not in a namespace of the user. That may only be so because the
     * sender has another map, so the request is stale before it is forbidden. */
    SHERD_FOREIGN,
};

/* `namespaces` are those from which the rights were made. */
enum sherd_permission sherd_rights_check(const struct sherd_rights *rights,
                                         const struct sherd_namespaces *namespaces,
                                         const struct sherd_request *r);

/* Whether the namespace with this number is one of the user's. */
bool sherd_rights_has_namespace(const struct sherd_rights *rights, uint16_t id);

/* Whether a listing or the statistics may name this key, which is as nodes know it. */
bool sherd_rights_may_see(const struct sherd_rights *rights, struct sherd_bytes key);

/* Whether an administrator or a node may give the role `after` to a user who has `before`. */
static inline bool sherd_rights_may_change_role(const struct sherd_rights *rights,
                                                enum sherd_role before, enum sherd_role after)
{
    return rights->role == SHERD_ROLE_NODE || after == SHERD_ROLE_NONE ||
           (before != SHERD_ROLE_NODE && after != SHERD_ROLE_NODE);
}

/* The name of the only user whose record the user may read, or NULL if it may read all. */
static inline const char *sherd_rights_only_user(const struct sherd_rights *rights)
{
    return rights->role >= SHERD_ROLE_GATEWAY ? NULL : rights->name;
}

/* The name of the request's kind, for the log. */
const char *sherd_rights_request_name(const struct sherd_request *r);

#endif
