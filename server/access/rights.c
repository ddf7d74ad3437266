#include "server/access/rights.h"

#include <string.h>

#include "coord/base/client_id.h"
#include "coord/map/decision.h"
#include "coord/operation/large/chunk.h"
#include "coord/wire/account.h"
#include "coord/wire/origin.h"
#include "coord/wire/raft.h"

const struct sherd_rights sherd_all_rights = {.role = SHERD_ROLE_NODE};

/* What a request touches. */
enum scope {
    SERVER,     /* no namespace in particular */
    KEY_READ,   /* it reads its key */
    KEY_WRITE,  /* it changes what is stored under its key */
    PARTITION,  /* it lists the partition that it names */
    KEY_PREFIX, /* it lists the keys that begin with its body */
    NAMESPACE,  /* it stays within the namespace of its key */
};

struct rule {
    const char *name;     /* NULL: there is no such rule */
    enum sherd_role role; /* the least */
    enum scope scope;
    uint8_t node_flags; /* that only nodes may set */
};

static const struct rule requests[] = {
    [SHERD_READ] = {"READ",         SHERD_ROLE_READER, KEY_READ,  SHERD_SALVAGING},
    [SHERD_SETTLE] = {"SETTLE",       SHERD_ROLE_READER, KEY_WRITE, 0              },
    [SHERD_LEASE] = {"LEASE",        SHERD_ROLE_READER, KEY_READ,  0              },
    [SHERD_PING] = {"PING",         SHERD_ROLE_READER, SERVER,    0              },
    [SHERD_GET_MAP] = {"GET_MAP",      SHERD_ROLE_READER, SERVER,    0              },
    [SHERD_FIND_KEEPER] = {"FIND_KEEPER",  SHERD_ROLE_READER, SERVER,    0              },
    [SHERD_STATS] = {"STATS",        SHERD_ROLE_READER, SERVER,    0              },
    [SHERD_CONTEXT] = {"CONTEXT",      SHERD_ROLE_READER, SERVER,    0              },
    [SHERD_GET_USERS] = {"GET_USERS",    SHERD_ROLE_READER, SERVER,    0              },
    /* Its key space is checked with sherd_rights_may_see(). */
    [SHERD_LIST_ORDERED] = {"LIST_ORDERED", SHERD_ROLE_READER, NAMESPACE, 0              },
    /* A batch of reads with long keys needs credit too. */
    [SHERD_RESERVE] = {"RESERVE",      SHERD_ROLE_READER, SERVER,    0              },
    /* A report on a namespace of others is ignored (server/service/usage/activity.h). */
    [SHERD_USAGE] = {"USAGE",        SHERD_ROLE_READER, SERVER,    0              },
    /* The accountant checks each action against the sender's role and tenant. */
    [SHERD_ACCOUNT] = {"ACCOUNT",      SHERD_ROLE_READER, SERVER,    0              },

    [SHERD_PREPARE] = {"PREPARE",      SHERD_ROLE_WRITER, KEY_WRITE, 0              },
    [SHERD_PROMISE] = {"PROMISE",      SHERD_ROLE_WRITER, KEY_WRITE, 0              },
    [SHERD_COMMIT] = {"COMMIT",       SHERD_ROLE_WRITER, KEY_WRITE, 0              },
    [SHERD_UPLOADED] = {"UPLOADED",     SHERD_ROLE_WRITER, KEY_WRITE, 0              },
    [SHERD_ABORT] = {"ABORT",        SHERD_ROLE_WRITER, KEY_WRITE, 0              },
    [SHERD_RECALL] = {"RECALL",       SHERD_ROLE_WRITER, KEY_WRITE, 0              },
    [SHERD_QUEUE] = {"QUEUE",        SHERD_ROLE_WRITER, KEY_WRITE, 0              },

    [SHERD_RECOVER] = {"RECOVER",      SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_ACCEPT_LOSS] = {"ACCEPT_LOSS",  SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_NAMESPACE] = {"NAMESPACE",    SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_CONFIGURE] = {"CONFIGURE",    SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_MIGRATE] = {"MIGRATE",      SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_POOL] = {"POOL",         SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_NODE] = {"NODE",         SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_REBALANCE] = {"REBALANCE",    SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_PAUSE] = {"PAUSE",        SHERD_ROLE_ADMIN,  SERVER,    0              },
    [SHERD_SET_USER] = {"SET_USER",     SHERD_ROLE_ADMIN,  SERVER,    0              },

    [SHERD_CONFIRM] = {"CONFIRM",      SHERD_ROLE_NODE,   PARTITION, 0              },
    [SHERD_FORGET] = {"FORGET",       SHERD_ROLE_NODE,   PARTITION, 0              },
    [SHERD_INSERT] = {"INSERT",       SHERD_ROLE_NODE,   KEY_WRITE, 0              },
    [SHERD_SHED] = {"SHED",         SHERD_ROLE_NODE,   KEY_WRITE, 0              },
    [SHERD_DISCARD] = {"DISCARD",      SHERD_ROLE_NODE,   KEY_WRITE, 0              },
    [SHERD_MIRROR] = {"MIRROR",       SHERD_ROLE_NODE,   PARTITION, 0              },
    [SHERD_METER] = {"METER",        SHERD_ROLE_NODE,   SERVER,    0              },
    [SHERD_SEAL] = {"SEAL",         SHERD_ROLE_NODE,   SERVER,    0              },
    [SHERD_LIVE] = {"LIVE",         SHERD_ROLE_NODE,   SERVER,    0              },
    [SHERD_HEARTBEAT] = {"HEARTBEAT",    SHERD_ROLE_NODE,   SERVER,    0              },
    [SHERD_STARTING] = {"STARTING",     SHERD_ROLE_NODE,   SERVER,    0              },
};

static const struct rule listings[] = {
    [SHERD_LIST_KEYS] = {"LIST KEYS",      SHERD_ROLE_READER, PARTITION,  SHERD_SALVAGING},
    [SHERD_LIST_LOCKED] = {"LIST LOCKED",    SHERD_ROLE_READER, PARTITION,  SHERD_SALVAGING},
    [SHERD_LIST_CHANGES] = {"LIST CHANGES",   SHERD_ROLE_READER, KEY_PREFIX, SHERD_SALVAGING},

    [SHERD_LIST_DIGEST] = {"LIST DIGEST",    SHERD_ROLE_NODE,   PARTITION,  0              },
    [SHERD_LIST_UNDECIDED] = {"LIST UNDECIDED", SHERD_ROLE_NODE,   SERVER,     0              },
    [SHERD_LIST_ASKED] = {"LIST ASKED",     SHERD_ROLE_NODE,   SERVER,     0              },
    [SHERD_LIST_REPAIR] = {"LIST REPAIR",    SHERD_ROLE_NODE,   SERVER,     0              },
    [SHERD_LIST_DEAD] = {"LIST DEAD",      SHERD_ROLE_NODE,   SERVER,     0              },
    [SHERD_LIST_LEFTOVERS] = {"LIST LEFTOVERS", SHERD_ROLE_NODE,   SERVER,     0              },
    [SHERD_LIST_EVICT] = {"LIST EVICT",     SHERD_ROLE_NODE,   SERVER,     0              },
    [SHERD_LIST_UPLOADS] = {"LIST UPLOADS",   SHERD_ROLE_NODE,   SERVER,     0              },
    [SHERD_LIST_SHED] = {"LIST SHED",      SHERD_ROLE_NODE,   SERVER,     0              },
};

static const struct rule *rule_of(const struct sherd_request *r)
{
    static const struct rule none;
    static const struct rule raft_read = {"RAFT", SHERD_ROLE_READER, NAMESPACE, 0};
    static const struct rule raft_write = {"RAFT", SHERD_ROLE_WRITER, NAMESPACE, 0};
    static const struct rule origin_read = {"ORIGIN", SHERD_ROLE_READER, NAMESPACE, 0};
    static const struct rule origin_write = {"ORIGIN", SHERD_ROLE_WRITER, NAMESPACE, 0};

    if (r->kind == SHERD_ORIGIN)
        return sherd_origin_body_is_write(r->body) ? &origin_write : &origin_read;
    if (r->kind == SHERD_RAFT) return sherd_raft_body_is_write(r->body) ? &raft_write : &raft_read;
    if (r->kind == SHERD_LIST)
        return r->what < sizeof(listings) / sizeof(*listings) ? &listings[r->what] : &none;
    return r->kind < sizeof(requests) / sizeof(*requests) ? &requests[r->kind] : &none;
}

const char *sherd_rights_request_name(const struct sherd_request *r)
{
    const char *name = rule_of(r)->name;

    return name ? name : "an unknown request";
}

void sherd_rights_init(struct sherd_rights *rights, const struct sherd_user *user,
                       const struct sherd_namespaces *namespaces)
{
    static const char ledger_name[SHERD_NAMESPACE_BYTES_MAX] = SHERD_LEDGER_NAMESPACE;
    const struct sherd_namespace *ledger = sherd_namespaces_named(namespaces, ledger_name);

    /* Only gateways enforce a prefix, so such a user has no rights on the native port. */
    *rights = (struct sherd_rights){.role = user->prefix[0] ? SHERD_ROLE_NONE : user->role,
                                    .is_limited = user->ns_count != 0};
    memcpy(rights->public_key, user->public_key, sizeof(rights->public_key));
    memcpy(rights->name, user->name, sizeof(rights->name));
    if (ledger && !sherd_user_may(user, SHERD_ROLE_READER, ledger->name))
        rights->closed_ns = ledger->id;
    /* Names are unique in a map, so no more of them match than the user's record has. */
    for (uint16_t i = 0; rights->is_limited && i < namespaces->count; i++) {
        const struct sherd_namespace *ns = &namespaces->list[i];

        if (ns->k != 0 && sherd_user_may(user, SHERD_ROLE_READER, ns->name))
            rights->ns[rights->ns_count++] = ns->id;
    }
}

bool sherd_rights_has_namespace(const struct sherd_rights *rights, uint16_t id)
{
    if (!rights->is_limited) return id == 0 || id != rights->closed_ns;
    for (uint8_t i = 0; i < rights->ns_count; i++)
        if (rights->ns[i] == id) return true;
    return false;
}

static bool is_callers_key(struct sherd_bytes key)
{
    return key.size > 0 && key.size <= SHERD_KEY_MAX && *(const uint8_t *)key.data != SHERD_OWN_KEY;
}

/* Whether the key is one that the library makes for a value. Any other could hide a second prefix,
 * which the background would follow with the rights of a node. */
static bool is_values_key(struct sherd_bytes key)
{
    struct sherd_bytes within = sherd_key_within(key);
    struct sherd_chunk chunk;

    return is_callers_key(within) ||
           (sherd_chunk_parse(within, &chunk) && is_callers_key(chunk.owner));
}

static bool may_use_reserved(const struct sherd_rights *rights, struct sherd_bytes key)
{
    size_t size = sherd_key_of_caller(key).size;

    return rights->role >= SHERD_ROLE_GATEWAY && sherd_key_is_reserved(key) && size > 0 &&
           size <= SHERD_RESERVED_BYTES_MAX;
}

/* Everybody who meets a transaction's write must learn its outcome, which the metadata of its
 * decision record tell. The shards name its keys. */
static bool may_use_decision(const struct sherd_rights *rights, const struct sherd_request *r,
                             enum scope scope, struct sherd_ballot transaction)
{
    if (scope == KEY_READ && !(r->flags & (SHERD_WITH_SHARD | SHERD_SUSPECT))) return true;
    if (rights->role < SHERD_ROLE_WRITER) return false;
    return !rights->is_limited ||
           sherd_client_id_belongs_to(transaction.client, rights->public_key);
}

static enum sherd_permission check_key(const struct sherd_rights *rights,
                                       const struct sherd_request *r, enum scope scope)
{
    struct sherd_ballot transaction;

    if (is_values_key(r->key) || may_use_reserved(rights, r->key))
        return sherd_rights_has_namespace(rights, sherd_key_namespace(r->key)) ? SHERD_PERMITTED
                                                                               : SHERD_FOREIGN;
    if (sherd_decision_parse(r->key, &transaction) &&
        may_use_decision(rights, r, scope, transaction))
        return SHERD_PERMITTED;
    return SHERD_FORBIDDEN;
}

static enum sherd_permission check_partition(const struct sherd_rights *rights,
                                             const struct sherd_namespaces *namespaces,
                                             uint16_t partition)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(namespaces, partition);
    bool is_own = ns ? sherd_rights_has_namespace(rights, ns->id) : !rights->is_limited;

    return is_own ? SHERD_PERMITTED : SHERD_FOREIGN;
}

/* A namespace that the map lacks may be a new one of this user. That is safe to permit, because
 * each key of a page must also pass sherd_rights_may_see(), and a RAFT ends with NO_NAMESPACE. */
static enum sherd_permission check_prefix(const struct sherd_rights *rights,
                                          const struct sherd_namespaces *namespaces,
                                          struct sherd_bytes prefix)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_key(namespaces, prefix);

    return !ns || sherd_rights_has_namespace(rights, ns->id) ? SHERD_PERMITTED : SHERD_FORBIDDEN;
}

enum sherd_permission sherd_rights_check(const struct sherd_rights *rights,
                                         const struct sherd_namespaces *namespaces,
                                         const struct sherd_request *r)
{
    const struct rule *rule = rule_of(r);

    if (rights == &sherd_all_rights) return SHERD_PERMITTED;
    if (!rule->name || rights->role < rule->role) return SHERD_FORBIDDEN;
    if (rights->role == SHERD_ROLE_NODE) return SHERD_PERMITTED;
    if (r->flags & rule->node_flags) return SHERD_FORBIDDEN;
    switch (rule->scope) {
    case SERVER: return SHERD_PERMITTED;
    case KEY_READ:
    case KEY_WRITE: return check_key(rights, r, rule->scope);
    case PARTITION: return check_partition(rights, namespaces, r->partition);
    case KEY_PREFIX: return check_prefix(rights, namespaces, r->body);
    case NAMESPACE: return check_prefix(rights, namespaces, r->key);
    }
    return SHERD_FORBIDDEN;
}

bool sherd_rights_may_see(const struct sherd_rights *rights, struct sherd_bytes key)
{
    if (rights->role >= SHERD_ROLE_ADMIN) return true;
    return rights->role >= SHERD_ROLE_READER &&
           (is_values_key(key) || may_use_reserved(rights, key)) &&
           sherd_rights_has_namespace(rights, sherd_key_namespace(key));
}
