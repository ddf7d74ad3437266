/* reporter.h - counts the operations that a client's callers have finished, and reports them to one
 * node within a second (coord/wire/usage.h).
 *
 * A report wants no answer and is never sent again, so nothing is counted twice. It joins a message
 * that is about to leave, if there is one. While no node is reachable, the counts are kept.
 *
 * Namespaces are named as in struct sherd_op: 0 is the client's own. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_REPORTER_H
#define SHERD_CLIENT_ENGINE_CLUSTER_REPORTER_H

#include <sherd/sherd.h>

#include "client/engine/cluster/identity.h"
#include "coord/wire/usage.h"

enum { SHERD_REPORTER_PLACES = SHERD_NAMESPACES_MAX + 1 }; /* the client's own has two names */

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_reporter {
    struct sherd_peers *peers;
    const struct sherd_current_map *current;
    const struct sherd_identity *identity;
    uint64_t random_state;

    struct sherd_unreported {
        uint32_t ns;
        struct sherd_usage *usage; /* allocated at the first use of this place */
    } places[SHERD_REPORTER_PLACES];
    unsigned used;                      /* places, from the first on */
    uint64_t due_us;                    /* of the next report, if any place is used */
    uint64_t reads[SHERD_READ_SOURCES]; /* in all namespaces, reported or not */
};

void sherd_reporter_fini(struct sherd_reporter *r);

/* Counts an operation that ends in this turn. It reads no clock. */
void sherd_reporter_count(struct sherd_reporter *r, uint32_t ns, enum sherd_usage_kind kind,
                          enum sherd_outcome outcome, uint64_t begun_us);

/* Says how a get was answered, which sherd_reporter_count() has counted. */
void sherd_reporter_count_read(struct sherd_reporter *r, uint32_t ns,
                               enum sherd_read_source source);

/* The source of a get that went to the cluster. */
static inline enum sherd_read_source sherd_read_source_of(enum sherd_outcome outcome)
{
    if (outcome == SHERD_TOO_BIG) return SHERD_READ_SKIP;
    return outcome == SHERD_OK ? SHERD_READ_REMOTE_HIT : SHERD_READ_MISS;
}

/* Offers a caller's key to the sample from which the nodes learn the hot keys. */
void sherd_reporter_note_key(struct sherd_reporter *r, uint32_t ns, struct sherd_bytes key);

/* UINT64_MAX if there is nothing to report. */
static inline uint64_t sherd_reporter_due_us(const struct sherd_reporter *r)
{
    return r->used > 0 ? r->due_us : UINT64_MAX;
}

/* Queues all that was counted for a node, to leave with the next flush. */
void sherd_reporter_send(struct sherd_reporter *r);

#endif
