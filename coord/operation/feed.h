/* feed.h - the changes of one key, in the order in which they took effect, from what its nodes say
 * one by one (PROTOCOL 11). Pure.
 *
 * A node that is watched says of each COMMIT which entry stands now, and which undecided ones it
 * has dropped for it: one of them may have been complete, and acknowledged, though nobody ever
 * committed it. Each write quorum meets any n - q + 1 voters; so when that many have passed an
 * entry, whatever was complete below it has been shown by one of them. */
#ifndef SHERD_COORD_OPERATION_FEED_H
#define SHERD_COORD_OPERATION_FEED_H

#include "coord/base/record.h"
#include "coord/map/map.h"

enum { SHERD_FEED_MAX = 24 };

/* A flag of LIST CHANGES. The node then also reports each undecided entry when it accepts it, as an
 * item whose only entry is not committed. All who ask get those items, and a watch ignores them. */
enum { SHERD_FEED_WITH_ATTEMPTS = 1 };

struct sherd_feed_entry {
    struct sherd_ballot ballot, version;
    struct sherd_meta meta;
    uint32_t held;  /* slots that have shown it */
    uint32_t stood; /* ... as the one that stands: they have passed all below it */
};

/* What waits, ascending by ballot. Zero it before first use. */
struct sherd_feed {
    uint8_t count;
    bool overflow; /* more at once than fit: ask the cluster what stands */
    struct sherd_feed_entry list[SHERD_FEED_MAX];
};

/* What a step of a node says to whoever watches it: entries that it dropped undecided, and the one
 * that stands from now on as the last. Returns how many; 0: what stands is as before. */
uint8_t sherd_feed_describe(const struct sherd_record *before, const struct sherd_record *after,
                            struct sherd_entry out[SHERD_ENTRIES_MAX]);

/* Takes over what one slot said. */
void sherd_feed_add(struct sherd_feed *f, uint8_t slot, const struct sherd_entry *entries,
                    uint8_t count);

/* Whether some of it, up to this version, is a value, not a deletion. */
static inline bool sherd_feed_has_value(const struct sherd_feed *f, struct sherd_ballot up_to)
{
    for (uint8_t i = 0; i < f->count; i++)
        if ((f->list[i].meta.flags & SHERD_META_TOMBSTONE) == 0 &&
            sherd_ballot_compare(f->list[i].version, up_to) <= 0)
            return true;
    return false;
}

/* The change that was told last. Zero: none. */
struct sherd_feed_mark {
    struct sherd_ballot ballot, version; /* ballot: the version, where no more is known */
};

/* The newest of them that some node says stood. Zero: none. */
struct sherd_feed_mark sherd_feed_last_stood(const struct sherd_feed *f);

enum sherd_feed_verdict {
    SHERD_FEED_NONE,  /* nothing waits */
    SHERD_FEED_WAIT,  /* too few have said so far what they know */
    SHERD_FEED_DOUBT, /* it cannot be told whether an entry was complete: others may tell, or ask
                         the cluster what stands */
    SHERD_FEED_NEXT,  /* *out is the next change */
};

/* `told`: the slots that have told everything since `after` stood, in the partition's present
 * epoch. Takes out what it returns, and what never was. */
enum sherd_feed_verdict sherd_feed_next(struct sherd_feed *f, const struct sherd_partition *p,
                                        uint32_t told, const struct sherd_feed_mark *after,
                                        struct sherd_feed_entry *out);

/* Whether the last entry that stood is a tombstone. */
bool sherd_feed_ends_deleted(const struct sherd_feed *f);

#endif
