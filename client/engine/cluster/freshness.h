/* freshness.h - whether the current map can be trusted after a pause.
 *
 * No node refuses a write that follows a namespace's old rules. So a client that was idle waits for
 * one PONG, which announces any newer map, and then for that map. Each wait is short, and is not
 * repeated for every operation when nobody answers. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_FRESHNESS_H
#define SHERD_CLIENT_ENGINE_CLUSTER_FRESHNESS_H

#include "client/engine/cluster/current_map.h"

enum { SHERD_IDLE_US = 1000000 }; /* a map that no node has confirmed for so long may be old */

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_freshness {
    struct sherd_peers *peers;
    const struct sherd_current_map *current;

    uint64_t version_told;  /* the newest map that a node has announced since the last pause */
    uint64_t wake_until_us; /* until then, operations wait to hear whether the map is the newest */
    bool has_woken;         /* that wait has begun, and no operation has left the queue since */
    uint64_t caught_up_us;  /* when the last wait without an operation ended */
};

/* Notes that a node of this cluster has announced a map. */
void sherd_freshness_note_version(struct sherd_freshness *f, uint64_t version);

/* Whether that map is newer than the current one. */
bool sherd_freshness_is_behind(const struct sherd_freshness *f);

/* Begins a wait if one is needed. Call it in each turn in which operations wait and none runs. */
void sherd_freshness_wake_up(struct sherd_freshness *f);

/* True if an operation with this deadline should wait for news of the map. */
bool sherd_freshness_is_waking_up(const struct sherd_freshness *f, uint64_t deadline_us);

/* Notes that an operation has stopped waiting, for whatever reason. */
static inline void sherd_freshness_note_dequeued(struct sherd_freshness *f)
{
    f->has_woken = false;
}

/* The same wait for a caller that consults the map without an operation. If `begin` returns true,
 * the owner pings all nodes, polls while `is_catching_up` holds, and then calls `end`. */
bool sherd_freshness_begin_catch_up(struct sherd_freshness *f, uint64_t begun_us);
bool sherd_freshness_is_catching_up(const struct sherd_freshness *f, uint64_t begun_us);
void sherd_freshness_end_catch_up(struct sherd_freshness *f);

#endif
