/* audit.h - whether those who stay hold every value, before others are vacated (PROTOCOL 7.7).
 * Pure.
 *
 * Who is vacated forgets what it holds. While few are, the quorums say that k shards of every value
 * stay. Beyond that only a look at every key does: a value that was acknowledged at q may have its
 * k-th shard on a node that is merely away. The keeper's machine says which audits it wants, its
 * owner lists the keys, and the machine is told the verdict (membership.h). */
#ifndef SHERD_COORD_MEMBERSHIP_AUDIT_H
#define SHERD_COORD_MEMBERSHIP_AUDIT_H

#include "coord/operation/choose.h"

enum {
    SHERD_AUDIT_AGAIN_MS = 3000,  /* after one that failed: repairs may have got on */
    SHERD_AUDIT_LAPSE_MS = 30000, /* a verdict that no plan has needed for so long is void */
    SHERD_AUDIT_ABANDONED_MS =
        10000, /* age of a write whose writer is taken to have left: twice the default deadline */
};

enum sherd_audit_state {
    SHERD_AUDIT_NONE,
    SHERD_AUDIT_WANTED,
    SHERD_AUDIT_FAILED,
    SHERD_AUDIT_PASSED
};

/* Of one partition. It lasts for one epoch and one absence, unless other slots are to stay, or it
 * lapses. */
struct sherd_audit {
    enum sherd_audit_state state;
    uint64_t id;        /* a keeper's machine gives none twice */
    uint32_t epoch;     /* of the partition */
    uint32_t slots;     /* that are to be the voters; a learner among them is rebuilt */
    uint32_t leaving;   /* voters that are to be vacated */
    uint64_t due_ms;    /* it is not tried before */
    uint64_t needed_ms; /* when a plan last depended on it, or the operator spoke */
};

static inline bool sherd_audit_is_due(const struct sherd_audit *a, uint64_t now_ms)
{
    return (a->state == SHERD_AUDIT_WANTED || a->state == SHERD_AUDIT_FAILED) &&
           a->due_ms <= now_ms;
}

/* `p` as choose.h is to see it once only `slots` vote. */
void sherd_audit_foresee(const struct sherd_partition *p, uint32_t slots,
                         struct sherd_partition *out);

/* Whether a key can be read from these answers: those of all the voters of `foreseen`. */
bool sherd_audit_key_survives(const struct sherd_partition *foreseen, const struct sherd_answers *a,
                              uint64_t wall_ms);

#endif
