/* nodes.h - what an operator changes about the nodes of a cluster. Pure.
 *
 * A change describes the wanted state, so that asking twice, as after a failover of the keeper,
 * does what asking once does. An id is an index into the map, so a removed node leaves a gap. */
#ifndef SHERD_COORD_MEMBERSHIP_NODES_H
#define SHERD_COORD_MEMBERSHIP_NODES_H

#include "coord/membership/membership.h"

enum sherd_node_action {
    SHERD_NODE_ADD = 1,  /* unless a member has the endpoint already */
    SHERD_NODE_SET,      /* endpoint, zone and weight */
    SHERD_NODE_ACTIVATE, /* the same, and it ends a drain */
    SHERD_NODE_DRAIN,
    SHERD_NODE_REMOVE, /* it only drains a node that still has slots */
};

struct sherd_node_change {
    uint8_t action;  /* enum sherd_node_action */
    uint16_t node;   /* not for ADD */
    uint16_t weight; /* 0: not given */
    bool has_zone;
    char zone[SHERD_ZONE_BYTES_MAX];
    char endpoint[SHERD_ENDPOINT_BYTES_MAX]; /* "": not given */
};

enum { SHERD_NODE_CHANGE_BYTES = 6 + SHERD_ZONE_BYTES_MAX + SHERD_ENDPOINT_BYTES_MAX };

/* Why a change is refused. */
enum sherd_node_refusal {
    SHERD_NODE_ACCEPTED,
    SHERD_NODE_NOT_NOW,    /* there is no map yet, or a takeover is under way */
    SHERD_NODE_UNKNOWN,    /* it was removed, or has never been there */
    SHERD_NODE_TAKEN,      /* another member has the endpoint, or for ADD one that differs */
    SHERD_NODE_NO_ID,      /* there are SHERD_NODES_MAX members */
    SHERD_NODE_RUNNING,    /* its server still reports from the old endpoint */
    SHERD_NODE_NEEDED,     /* the code of a namespace needs it */
    SHERD_NODE_REPLICATES, /* replication_factor needs it */
};

struct sherd_node_verdict {
    enum sherd_node_refusal refusal;
    uint16_t node;                    /* that is changed; for TAKEN, that has the endpoint */
    unsigned left, needed;            /* for NEEDED and REPLICATES: numbers of nodes */
    const struct sherd_namespace *ns; /* for NEEDED */
};

/* Whether the node counts, and does not drain. */
static inline bool sherd_map_node_takes_slots(const struct sherd_map *map, uint16_t node)
{
    return sherd_map_counts_node(map, node) && map->nodes[node].state == SHERD_NODE_ACTIVE;
}

/* The namespace of the pool whose code needs the most nodes. NULL: the pool holds none. */
const struct sherd_namespace *sherd_map_widest_in_pool(const struct sherd_map *map, uint8_t pool);

/* Whether enough nodes would be left without this one. */
struct sherd_node_verdict sherd_node_leave_judge(const struct sherd_map *map, uint16_t node);

/* The member at this endpoint, or SHERD_NO_NODE. */
uint16_t sherd_map_node_at(const struct sherd_map *map, const char *endpoint);

/* In how many partitions the node holds a slot, is about to, or may still be asked for one. */
unsigned sherd_map_count_slots(const struct sherd_map *map, uint16_t node);

/* Whether the map is as the change wants it, or for REMOVE on its way there. */
bool sherd_node_change_is_in(const struct sherd_node_change *change, const struct sherd_map *map);

void sherd_node_change_encode(const struct sherd_node_change *change,
                              uint8_t out[SHERD_NODE_CHANGE_BYTES]);

/* 0 or -EBADMSG. It checks the form, but not whether the texts are an endpoint and a zone. */
int sherd_node_change_decode(struct sherd_bytes in, struct sherd_node_change *out);

/* Changes nothing. */
struct sherd_node_verdict sherd_node_change_judge(const struct sherd_node_change *change,
                                                  const struct sherd_membership *m,
                                                  uint64_t now_ms);

/* Carries out an accepted change for the node `id` of its verdict. All later decisions follow it,
 * and the next map has it. */
void sherd_node_change_apply(const struct sherd_node_change *change, uint16_t id,
                             struct sherd_membership *m);

#endif
