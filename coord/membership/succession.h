/* succession.h - what becomes of one partition in the next map (PROTOCOL 7.5 to 7.8). Pure.
 *
 * The rules, in the order in which they are applied:
 *
 * - lose: a voter whose memory is gone becomes learner; a learner whose memory is gone starts anew.
 * - admit: a learner that holds every shard becomes voter; one that did before it restarted, only
 *   if it takes that to have k.
 * - salvage: fewer than k voters have their state, but they can tell what was written. Nodes that
 *   retain shards of the other slots become learners and are admitted, even if it was marked lost.
 * - lost: fewer than k voters with their state, or too few of an open epoch for any answer to be
 *   fresh: nothing changes but the mark, until accept-loss. A store first waits for learners that
 *   are not heard, and would make up k voters.
 * - park: where copies would be too few without a restarting voter, a stand-in votes instead, and
 *   the voter keeps its memory. It is recalled when it is back (coord/map/stand_in.h).
 * - vacate: a node out too long leaves its slot, if the rest can go on without it; those whose disk
 *   is full or fails go with it, or for a learner, where nobody could write otherwise. Where so
 *   many leave that a value might go with them, only after an audit (audit.h). A node with a disk
 *   is given move_after_ms. It is given only needed_after_ms if writes need its absence and are
 *   possible without it, or if a cache runs out of space because tombstones cannot be collected.
 * - fill: a slot without a voter goes to a node that retains its shards, else back to its node, or
 *   to a spare one, as learner. A draining node is a spare only where there is no other, and one
 *   that retains shards of another slot only after it has offered them.
 * - thaw: a partition that holds ballots from the future gets a new epoch.
 * - clean: a scanned partition forgets its older epochs, even if some slot still learns. It
 *   dismisses its stand-in with them.
 *
 * A partition that is live changes its epoch only when enough nodes are heard to make the new one
 * live at once: a map that waits for an absent voter would stop even the reads that go on now.
 * Maps are live as a whole, so it does not while another partition waits for such a voter,
 * unless it has fewer than k voters with their memory. */
#ifndef SHERD_COORD_MEMBERSHIP_SUCCESSION_H
#define SHERD_COORD_MEMBERSHIP_SUCCESSION_H

#include "coord/membership/membership.h"

/* What holds for the whole step. */
struct sherd_succession_env {
    const struct sherd_membership *m;
    bool alive[SHERD_NODES_MAX];   /* heard within SHERD_ALIVE_MS, not out, and able to seal */
    bool full[SHERD_NODES_MAX];    /* for vacate_after_ms */
    bool roomy[SHERD_NODES_MAX];   /* alive, and not full just now */
    bool refuses[SHERD_NODES_MAX]; /* its store took no changes for vacate_after_ms */
    bool out[SHERD_NODES_MAX];     /* silent, or behind, for vacate_after_ms; less if it drains */
    bool unconfirmed[SHERD_NODES_MAX]; /* `alive`, with a store that may be an old copy */
    bool missed[SHERD_NODES_MAX];      /* `out`, or down or refusing for needed_after_ms */
    bool excused[SHERD_NODES_MAX]; /* it has a disk, and is `missed`, but not yet for move_after_ms
                                    */
    bool awaited[SHERD_NODES_MAX]; /* not `alive`, and not yet `out` or `refuses` */
    bool done[SHERD_NODES_MAX];    /* learner somewhere, and rebuilt everywhere */
    struct sherd_strain strains[SHERD_NODES_MAX];
    bool has_majority; /* more than half of the cluster's nodes are alive */
    bool may_vacate;   /* some node is `missed`, or `refuses` */
    bool scanned;      /* no partition that could be scanned is without its scan */
    bool sealing;      /* the last map is not live yet, or only for reads and soon for writes */
    bool is_stuck;     /* ... and too few are heard to make it so: no later map can be */
    bool paced;        /* it is time for what is done in part */
    bool paced_urgent; /* ... where nobody can write */
};

struct sherd_succession {
    uint32_t voters, learners;
    uint32_t fresh; /* slots whose holder gets a new incarnation */
    uint32_t audit; /* slots that must pass an audit for the other voters to leave; 0: none */
    uint16_t node[SHERD_SLOTS_MAX];
    bool lost, salvage;
    bool epoch; /* holders or voters change: a new epoch, to be sealed */
    bool reset; /* the older epochs are forgotten with all they held */
    bool clean; /* the older epochs are forgotten */
};

void sherd_succession_look(const struct sherd_membership *m, struct sherd_succession_env *env);

/* Returns whether anything changes in partition `index` of m->map. */
bool sherd_succession_plan(const struct sherd_succession_env *env, uint16_t index,
                           struct sherd_succession *out);

/* The voters of `p` that are `missed`, or `refuses`. */
uint32_t sherd_succession_leavers(const struct sherd_succession_env *env,
                                  const struct sherd_partition *p);

/* Whether the partition is not lost as long as these of its voters keep their memory. */
bool sherd_succession_suffices(const struct sherd_membership *m, const struct sherd_partition *p,
                               uint32_t voters);

/* Whether the partition can go on with these of its voters, if need be by a salvage with the shards
 * that these `nodes` retain. */
bool sherd_succession_can_salvage(const struct sherd_membership *m, uint16_t index, uint32_t voters,
                                  const bool *nodes);

/* Begins a new epoch of `p`, a partition of `next`, for its present voters. `reset`: the older ones
 * are forgotten. */
void sherd_succession_open_epoch(const struct sherd_map *next, struct sherd_partition *p,
                                 bool reset);

/* Carries the plan out in `next`, a copy of the map that already has its new version and nodes.
 * That ends the partition's planned move. */
void sherd_succession_apply(struct sherd_map *next, uint16_t index,
                            const struct sherd_succession *plan);

#endif
