/* newcomer.h - whether the keeper listens to a life of a node that it does not know yet (PROTOCOL
 * 7.11). Pure.
 *
 * To take one up gives up the life before it, for good: that drops its shards when it hears of it.
 * So an operator's mistake must not look like a node that lost its state. A report that is refused
 * here is as one that was lost, and is sent again. The protocol takes it that a life which is given
 * up never answers again: where it depends on that, the operator must say so. */
#ifndef SHERD_COORD_MEMBERSHIP_NEWCOMER_H
#define SHERD_COORD_MEMBERSHIP_NEWCOMER_H

#include "coord/membership/membership.h"

enum sherd_newcomer {
    SHERD_NEWCOMER_WELCOME,    /* or no newcomer at all */
    SHERD_NEWCOMER_EARLY,      /* it cannot be told yet */
    SHERD_NEWCOMER_ELSEWHERE,  /* not at the node's endpoint: another server, of the same id */
    SHERD_NEWCOMER_UNSEEN,     /* it says so, but was not seen there: it may be another cluster's */
    SHERD_NEWCOMER_OCCUPIED,   /* the life before it still reports, from another endpoint */
    SHERD_NEWCOMER_WAITS,      /* the node had a store on disk, which may exist, and is needed */
    SHERD_NEWCOMER_MAY_RETURN, /* ... or might answer reads of its old epoch when it is back */
};

/* What a node reports as its `endpoint`. */
uint64_t sherd_newcomer_hash(const char *endpoint);

/* That of a life that begins. One bit of it says whether its memory outlives the process, so that
 * the map says it, too: the next life cannot know, least of all one with the wrong configuration.
 */
uint64_t sherd_newcomer_incarnation(uint64_t random, bool is_on_disk);

/* Whether some partition would be lost without this node, were those that are not heard gone, too.
 * A cache may be: it is not to hold up the rebuild of the rest. */
bool sherd_newcomer_is_needed(const struct sherd_membership *m, uint16_t node, uint64_t now_ms);

/* The version of the keeper's map, if that descends from the reporter's and names another life of
 * its node; else 0. Whatever slots an older map gives the reporter, they are its own no more. */
uint32_t sherd_newcomer_replaced_in(const struct sherd_membership *m, const struct sherd_report *r);

/* Who answers the keeper's own node at a node's endpoint. */
struct sherd_sighting {
    uint64_t life;     /* 0: nobody, or it was not looked */
    uint64_t since_ms; /* monotonic */
};

/* Before sherd_membership_hear(). */
enum sherd_newcomer sherd_newcomer_judge(const struct sherd_membership *m,
                                         const struct sherd_report *r, struct sherd_sighting seen,
                                         uint64_t now_ms);

#endif
