/* health.h - what all nodes say of themselves at one moment, and what is not as it should be. */
#ifndef SHERD_CLIENT_REPORT_HEALTH_H
#define SHERD_CLIENT_REPORT_HEALTH_H

#include "client/report/losses.h"
#include "client/report/problems.h"
#include "client/report/stats.h"
#include "client/report/text.h"

enum { REPORT_HEALTH_TIMEOUT_MS = 1000 }; /* for all nodes together */

struct report_node {
    struct sherd_node_info
        info;          /* from the map; without one, from the configuration or the seeds */
    json_t *stats;     /* NULL: it does not answer */
    const char *state; /* "up", "down", "starting", "empty", "learning", "sealing", "full", ... */
    bool is_removed;   /* only its id is left, and it counts nowhere */
    bool is_new;       /* it was added, and has not started yet */
    bool is_draining;
    uint32_t weight, slots; /* as the map has them */
    bool is_another;        /* who answers at its endpoint; `stats` is then NULL */
    uint64_t voting, learning, sealing, unclean; /* partitions */
    uint64_t pending;   /* partitions of which it is to have shards, and is no learner yet */
    uint64_t kept;      /* lost partitions whose shards it still has: they alone are too few */
    uint64_t forgotten; /* lost partitions that it held once, and knows no more */
    uint64_t bytes, bytes_max, keys, undecided;
    bool is_overdue;           /* some of `undecided` may be no writes under way, but left behind */
    uint64_t repairs, rescans; /* of keys or partitions; partitions to look through */
    bool are_repairs_new;      /* `repairs` are only keys that some node missed a moment ago */
    uint64_t disowned;         /* partitions of which something was damaged, since it started */
    uint64_t damaged;          /* stored shards that did not fit their CRC, since it started */
    uint64_t came_damaged;     /* shards that it refused as damaged on their way, likewise */
    uint64_t suspected;        /* how often a reader left out a wrong shard of it, likewise */
    uint64_t lost_markers;     /* of lost values and chunks, in its store */
    bool is_full;              /* it refuses even small values, and has nothing to evict */
    bool is_unconfirmed;       /* it serves nothing until its store's generation is confirmed */
    struct {
        uint64_t bytes, bytes_max, keys;
        bool is_used, is_full;
    } memory; /* the tier beside its disk; `bytes` and `is_full` above are the disk's then */
    const char *fault; /* why its store refuses changes, or NULL; a part of `stats` */
    uint64_t live, recover_asked, recover_done;
    uint64_t done, total, done_bytes; /* of the recovery's task: keys, or partitions */
    int64_t keeper_ms;                /* since it last heard the keeper; -1: never */
};

struct report_health {
    struct report_source source; /* its `conf` is empty, not NULL, if there is no file */
    struct report_node *nodes;
    size_t count;   /* of `nodes`, which are in the order of their ids */
    size_t members; /* of those, how many are not removed */
    struct sherd_cluster_info info;
    bool has_info;     /* else that has only the code, of the file */
    bool has_ids;      /* false if `nodes` are seeds, whose places say nothing of their ids */
    json_t *keeper;    /* NULL: it does not answer */
    uint64_t degraded; /* partitions with a slot without a voter, or, at least so many, on a node
                          that does not answer */
    bool is_degraded_known;          /* not with silent nodes and no keeper */
    uint64_t silent;                 /* nodes */
    struct report_problems problems; /* none: healthy */
    uint64_t bytes;                  /* of all nodes that answer */
    uint64_t damaged;                /* shards, likewise */
    struct sherd_outage outage;      /* as this client sees it */
    /* The same, if nodes that answer but may lack their shards or their map do not count. */
    struct sherd_outage possible_outage;
    struct report_losses losses;
    struct {
        uint64_t failing, refused, lost;
    } origin_writes; /* that were acknowledged, and have not reached their origin */
    uint64_t undecided;     /* writes, on all nodes; no problem unless they are overdue */
    uint64_t new_repairs;   /* on all nodes; they are no problem either */
    uint64_t asked_wall_ms; /* this machine's clock when the nodes were asked */
    /* DENIED or INCOMPATIBLE if no server would talk to this client for that reason; else OK. */
    enum sherd_outcome refusal;
    bool is_otherwise_good; /* no problem, or only overdue writes */
};

/* The numbers of one node. Takes `stats` over; NULL: the node has not answered. */
void report_node_take(uint16_t node, json_t *stats, struct report_node *out);
void report_node_fini(struct report_node *node);

/* Where its configured store is: "disk" or "memory". */
const char *report_node_main_tier(const struct report_node *node);

/* Whether it has lost its file, and takes the map over from the nodes (PROTOCOL 7.12). */
bool report_keeper_is_taking_over(const json_t *keeper);

/* How many partitions are lost. */
uint64_t report_keeper_lost(const json_t *keeper);

/* In how many partitions nodes that are to leave keep their slots, lest values go with them. */
uint64_t report_keeper_failed_audits(const json_t *keeper);

/* Whether the node votes wherever it holds a slot, and lacks nothing. */
bool report_node_is_whole(const struct report_node *node);

/* The same, but for partitions that are lost or pending. */
bool report_node_is_settled(const struct report_node *node);

/* Asks all nodes and the keeper, and looks for no problems. 0, or a negative errno; the caller
 * frees with report_health_fini. */
int report_health_ask(struct report_source source, struct report_health *out);
void report_health_fini(struct report_health *h);

/* The newest map that a node knows to be live; what a client last saw of it may be older. */
uint64_t report_health_live(const struct report_health *h);
bool report_health_is_good(const struct report_health *h);

#endif
