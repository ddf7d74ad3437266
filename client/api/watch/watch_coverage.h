/* watch_coverage.h - records when each partition was listed, relative to the start of the nodes'
 * streams.
 *
 * A node's stream of changes is complete for a partition only if the partition was listed after the
 * stream began (coord/operation/feed.h). A counter puts these beginnings in order, and its values
 * are called moments. A listing holds for one epoch of its partition. */
#ifndef SHERD_CLIENT_API_WATCH_COVERAGE_H
#define SHERD_CLIENT_API_WATCH_COVERAGE_H

#include "client/api/watch/watch_scope.h"

struct sherd_watch_partition {
    uint32_t epoch;
    bool is_lost;    /* nobody can list it */
    bool is_known;   /* it was listed at least once */
    bool has_failed; /* its last listing did not reach the end */
    uint64_t listed; /* the moment at which its last listing began; 0: it needs one before any of
                        its changes is reported */
};

/* Other modules read the members, and change them only through the functions below. */
struct sherd_watch_coverage {
    const struct sherd_watch_scope *scope;
    struct sherd_watch_partition *parts;
    uint64_t map_version;
    uint64_t moment;
    bool may_have_gaps; /* some partition may need a listing */
    struct {
        bool is_open;
        uint16_t part;
        uint32_t epoch;
        uint64_t moment;
    } listing; /* the one under way, or the last one */
};

/* 0, or -ENOMEM. */
int sherd_watch_coverage_init(struct sherd_watch_coverage *c,
                              const struct sherd_watch_scope *scope);
void sherd_watch_coverage_fini(struct sherd_watch_coverage *c);

/* Discards the listings of partitions that have another epoch, or were lost or regained. */
void sherd_watch_coverage_follow_map(struct sherd_watch_coverage *c);

/* Notes that a node's stream begins, and returns the moment. */
uint64_t sherd_watch_coverage_begin_stream(struct sherd_watch_coverage *c);

/* Notes what a check of all partitions has found. */
void sherd_watch_coverage_note_gaps(struct sherd_watch_coverage *c, bool has_gaps);

void sherd_watch_coverage_begin_listing(struct sherd_watch_coverage *c, uint16_t part);

/* `was_lost` says whether the partition was lost when the listing began. Returns true if the
 * listing counts: it reached the end, and the partition has not changed since it began. */
bool sherd_watch_coverage_end_listing(struct sherd_watch_coverage *c, bool is_done, bool was_lost);

/* The moment of the partition's newest listing, which may still be under way. */
uint64_t sherd_watch_coverage_newest(const struct sherd_watch_coverage *c, uint16_t part);

/* True if no partition is being listed, or waits for that. */
bool sherd_watch_coverage_is_complete(const struct sherd_watch_coverage *c);

#endif
