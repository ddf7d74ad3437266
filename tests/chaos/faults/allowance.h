/* allowance.h - keeps the faults within what the cluster promises to survive.
 *
 * It tracks whether lost state is still being rebuilt, and for how long the keeper may not have
 * heard from some node. A node that is unreachable for too long is marked out, which counts as a
 * loss of its state. */
#ifndef SHERD_TESTS_CHAOS_FAULTS_ALLOWANCE_H
#define SHERD_TESTS_CHAOS_FAULTS_ALLOWANCE_H

#include "tests/chaos/cluster.h"
#include "tests/chaos/faults/fault.h"

/* How long an observation of the cluster's health may be relied on. */
enum { ALLOWANCE_FRESH_US = 2000000 };

struct allowance {
    struct chaos *chaos;
    bool losing;         /* State was lost and is not all rebuilt. */
    uint64_t back_us;    /* When the last of those nodes came back; 0 if it has not. */
    uint64_t episode_us; /* Since when the keeper may not have heard some node; 0 if it has. */
    uint64_t silent_us;  /* When the last fault of that episode ends, or ended. */
};

/* True if nothing lost is still missing, and so few nodes are not full voters that the cluster
 * would survive losing them as well as one more. */
bool allowance_may_lose_one(const struct allowance *a);

/* Records that the fault destroys state. */
void allowance_lose(struct allowance *a, struct fault *x);

/* Admits a fault that hides `nodes` from the keeper for `ms`, or returns false. One node
 * may stay hidden until it is marked out, if a loss is allowed. Otherwise `ms` is
 * shortened so that the whole episode ends long before that. */
bool allowance_silence(struct allowance *a, struct fault *x, uint32_t nodes, uint32_t *ms);

/* Admits a fault that hides one node for as long as it likes, or returns false. */
bool allowance_hide_one(struct allowance *a, struct fault *x);

/* Records that the fault has been undone. */
void allowance_end_fault(struct allowance *a, struct fault *x);

#endif
