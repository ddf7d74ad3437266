/* pools.h - what an operator changes about the pools of a cluster. Pure.
 *
 * Like a change of a node (nodes.h), a change describes the wanted state, so that asking twice does
 * what asking once does. */
#ifndef SHERD_COORD_MEMBERSHIP_POOLS_H
#define SHERD_COORD_MEMBERSHIP_POOLS_H

#include "coord/membership/membership.h"

enum sherd_pool_action {
    SHERD_POOL_CREATE = 1, /* unless it is there already, just as described */
    SHERD_POOL_SET,
    SHERD_POOL_REMOVE,
};

struct sherd_pool_change {
    uint8_t action; /* enum sherd_pool_action */
    bool has_policy, has_nodes;
    uint8_t policy; /* enum sherd_policy */
    char name[SHERD_NAMESPACE_BYTES_MAX];
    bool nodes[SHERD_NODES_MAX];
};

enum { SHERD_POOL_CHANGE_BYTES = 4 + SHERD_NAMESPACE_BYTES_MAX + SHERD_NODES_MAX };

enum sherd_pool_refusal {
    SHERD_POOL_ACCEPTED,
    SHERD_POOL_NOT_NOW, /* no map yet, a takeover, or a change of a namespace is under way */
    SHERD_POOL_UNKNOWN,
    SHERD_POOL_TAKEN,    /* one of this name has other nodes or another policy */
    SHERD_POOL_TOO_MANY, /* there are SHERD_POOLS_MAX */
    SHERD_POOL_FIXED,    /* `default` cannot be created, removed or given nodes */
    SHERD_POOL_NO_NODE,  /* a node is no member */
    SHERD_POOL_IN_USE,   /* by a namespace */
    SHERD_POOL_TOO_SMALL /* for the code of a namespace */
};

struct sherd_pool_verdict {
    enum sherd_pool_refusal refusal;
    uint8_t pool;                     /* that is changed */
    uint16_t node;                    /* for NO_NODE */
    unsigned left;                    /* for TOO_SMALL: nodes that could take slots */
    const struct sherd_namespace *ns; /* for IN_USE and TOO_SMALL */
};

/* Whether the map is as the change wants it. */
bool sherd_pool_change_is_in(const struct sherd_pool_change *change, const struct sherd_map *map);

void sherd_pool_change_encode(const struct sherd_pool_change *change,
                              uint8_t out[SHERD_POOL_CHANGE_BYTES]);

/* 0, or -EBADMSG: also for a bad name or policy, and for a pool without nodes. */
int sherd_pool_change_decode(struct sherd_bytes in, struct sherd_pool_change *out);

/* Changes nothing. */
struct sherd_pool_verdict sherd_pool_change_judge(const struct sherd_pool_change *change,
                                                  const struct sherd_membership *m);

/* Carries out an accepted change for the pool `id` of its verdict. All later decisions follow it,
 * and the next map has it. */
void sherd_pool_change_apply(const struct sherd_pool_change *change, uint8_t id,
                             struct sherd_membership *m);

#endif
