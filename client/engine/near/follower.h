/* follower.h - follows the change streams of one namespace on all nodes, for a near cache.
 *
 * Unlike a watch, it needs no order and no listing. It asks the nodes to report attempts too
 * (coord/operation/feed.h), because a write may be acknowledged long before any node commits it.
 * A read that returns an older value began before the write was complete, so some voter reports
 * the write after that read began. Any voter may be that one, so all of them must be heard. */
#ifndef SHERD_CLIENT_ENGINE_NEAR_FOLLOWER_H
#define SHERD_CLIENT_ENGINE_NEAR_FOLLOWER_H

#include "client/engine/calls.h"
#include "client/engine/near/table.h"

/* What the followers of one cache share. */
struct sherd_near_listener {
    struct sherd_calls *calls;
    struct sherd_current_map *current;
    uint64_t interval_us; /* between two requests to a node that had no more to tell */

    void (*on_change)(void *context, struct sherd_near_key key, struct sherd_ballot version);
    void (*on_gap)(void *context, uint16_t ns); /* changes may have been missed */
    void *context;
};

struct sherd_near_stream {
    struct sherd_near_follower *owner;
    uint64_t position;   /* 0: it has not begun */
    uint64_t asked_us;   /* when the last request was made */
    uint64_t drained_us; /* all changes before this time have been passed on */
    bool is_asked;
};

struct sherd_near_follower {
    const struct sherd_near_listener *listener;
    uint16_t ns;
    uint64_t due_us;  /* of the next requests */
    uint64_t read_us; /* the owner's: when the namespace was last read */
    struct sherd_near_stream streams[SHERD_NODES_MAX];
};

/* Returns NULL if there is no memory. */
struct sherd_near_follower *sherd_near_follower_new(const struct sherd_near_listener *listener,
                                                    uint16_t ns);
void sherd_near_follower_free(struct sherd_near_follower *f);

/* Asks the nodes that owe no answer. There must be a map. */
void sherd_near_follower_ask(struct sherd_near_follower *f, uint64_t now_us);

/* True if every change of the partition before `time_us` has been passed on. */
static inline bool sherd_near_follower_covers(const struct sherd_near_follower *f,
                                              const struct sherd_partition *p, uint64_t time_us)
{
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
        if (f->streams[p->node[sherd_slots_first(rest)]].drained_us <= time_us) return false;
    return !p->lost && p->voters != 0;
}

#endif
