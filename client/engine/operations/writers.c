#include "client/engine/operations/writers.h"

/* The lowest bits choose the partition, and a scan gives the keys of one after the other. */
static struct sherd_run **bucket_of(struct sherd_writers *writers, const struct sherd_run *run)
{
    return &writers->leaders[run->op.key_hash / SHERD_DEFAULT_PARTITIONS % SHERD_WRITERS_BUCKETS];
}

bool sherd_writers_add(struct sherd_writers *writers, struct sherd_run *run)
{
    struct sherd_run **bucket = bucket_of(writers, run);

    for (struct sherd_run *leader = *bucket; leader; leader = leader->next_leader) {
        if (!sherd_run_has_same_key(leader, run)) continue;
        sherd_run_add_follower(leader, run);
        return false;
    }
    run->next_leader = *bucket;
    *bucket = run;
    return true;
}

void sherd_writers_remove_follower(struct sherd_writers *writers, struct sherd_run *run)
{
    struct sherd_run *leader = *bucket_of(writers, run);

    while (!sherd_run_has_same_key(leader, run))
        leader = leader->next_leader;
    sherd_run_remove_follower(leader, run);
}

static bool may_overtake(const struct sherd_op *later, const struct sherd_op *earlier)
{
    return later->kind == SHERD_OP_SET && earlier->kind == SHERD_OP_SET && later->coalesce &&
           earlier->coalesce && later->ack_quorum == earlier->ack_quorum;
}

/* Takes the follower whose turn it is out of the queue; NULL: there is none. */
static struct sherd_run *take_successor(struct sherd_writers *writers,
                                        const struct sherd_run *leader)
{
    struct sherd_run *next = leader->first_follower;

    if (!next) return NULL;
    while (next->next_follower && may_overtake(next->next_follower->user, next->user)) {
        next->is_overtaken = true;
        next = next->next_follower;
    }
    sherd_writers_remove_follower(writers, next);
    return next;
}

/* The next writer of the key takes the leader's place. */
struct sherd_run *sherd_writers_remove_leader(struct sherd_writers *writers,
                                              struct sherd_run *leader)
{
    struct sherd_run *next = take_successor(writers, leader);
    struct sherd_run **place = bucket_of(writers, leader);

    while (*place != leader)
        place = &(*place)->next_leader;
    *place = leader->next_leader;
    if (next) {
        next->first_follower = leader->first_follower;
        next->last_follower = leader->last_follower;
        next->next_leader = leader->next_leader;
        *place = next;
    }
    leader->first_follower = leader->last_follower = leader->next_leader = NULL;
    return next;
}
