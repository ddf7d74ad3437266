/* rebalance.h - the moves by which data follows the nodes' weights and zones, and what an outage
 * would do. See docs/operations.md.
 *
 * A slot is one node's part of one partition. Keys are spread evenly over the partitions, so the
 * slots of a namespace are about equally large: "voter" in the "namespaces" of sherd_node_stats()
 * has the slots and bytes of a node. All functions wait like sherd_run(), and return 0 or a
 * negative errno. Those that only look ask every node, and take one that does not answer within the
 * client's timeout to be down. They need no keeper. */
#ifndef SHERD_REBALANCE_H
#define SHERD_REBALANCE_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sherd_rebalance_ns {
    char name[SHERD_NS_NAME_SIZE];
    uint16_t id; /* its key under "rebalance"."moved" in the keeper's statistics */
    uint32_t remaining;
};

struct sherd_rebalance {
    bool is_paused;
    uint32_t remaining; /* slots that are to move, including the next two */
    uint32_t moving;    /* are being copied */
    uint32_t blocked;   /* wait for a node that is down */
    uint32_t stranded;  /* slots of nodes that drain or have weight 0, which no node can take */
    uint32_t unsettled; /* partitions that are being rebuilt or scanned; more moves may follow */
    size_t namespace_count;
    struct sherd_rebalance_ns namespaces[SHERD_NS_MAX];
};

/* *out is valid if the outcome is SHERD_OK. */
SHERD_API int sherd_rebalance_status(struct sherd_client *c, enum sherd_outcome *outcome,
                                     struct sherd_rebalance *out);

/* Pauses or resumes planned moves, durably. Rebuilds go on. It needs the keeper and an
 * administrator. UNCERTAIN: it may still take effect. */
SHERD_API int sherd_rebalance_pause(struct sherd_client *c, bool is_paused,
                                    enum sherd_outcome *outcome);

enum { SHERD_WHATIF_NODES = 256 };

struct sherd_whatif {
    /* False: the nodes stop, and keep their disks but not their memory. True: all is gone. */
    bool loses_stores;
    bool is_chosen[SHERD_WHATIF_NODES];     /* by node id */
    bool can_be_keeper[SHERD_WHATIF_NODES]; /* the "candidates" in the keeper's statistics */
};

/* From the best to the worst. */
enum sherd_fate { SHERD_FATE_WORKS, SHERD_FATE_READ_ONLY, SHERD_FATE_UNREADABLE, SHERD_FATE_LOST };

struct sherd_whatif_ns {
    char name[SHERD_NS_NAME_SIZE];
    enum sherd_fate at_once, later; /* of its worst partition; later: once the keeper has acted */
    uint16_t partitions;
    uint16_t failing_at_once, failing_later; /* partitions with that fate; 0 if all work */
    uint32_t rebuilt_slots; /* on other nodes, or on the chosen ones when they are back */
    bool pauses;            /* some writes wait for a few seconds, until the keeper has acted */
};

struct sherd_whatif_result {
    bool is_safe;    /* every namespace can be read and written throughout, and nothing is lost */
    bool has_keeper; /* a server that can be the keeper remains */
    bool marks_out;  /* ... and hears most nodes, without which it marks none out */
    bool is_down[SHERD_WHATIF_NODES]; /* members that do not answer already */
    size_t namespace_count;
    struct sherd_whatif_ns namespaces[SHERD_NS_MAX];
};

/* Says what would happen if the chosen nodes went now, on top of those that are down. It changes
 * nothing. It assumes that etcd stays available, and that the other nodes have space. NOT_FOUND: a
 * chosen node is no member. *out is valid if the outcome is SHERD_OK. */
SHERD_API int sherd_whatif(struct sherd_client *c, const struct sherd_whatif *question,
                           enum sherd_outcome *outcome, struct sherd_whatif_result *out);

struct sherd_drain {
    bool is_possible; /* enough nodes would be left; otherwise `why` has a sentence */
    char why[128];
    size_t namespace_count;
    struct sherd_rebalance_ns namespaces[SHERD_NS_MAX]; /* `remaining`: the node's slots */
};

/* Says what sherd_member_drain() would move off the node, and changes nothing. NOT_FOUND: the node
 * is no member. *out is valid if the outcome is SHERD_OK. */
SHERD_API int sherd_whatif_drain(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome,
                                 struct sherd_drain *out);

#ifdef __cplusplus
}
#endif

#endif
