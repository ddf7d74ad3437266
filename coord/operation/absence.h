/* absence.h - what a transaction learns when it validates a key of which no node has an entry.
 *
 * Such a key may have had a value a moment ago, whose tombstone was garbage-collected. The read
 * therefore reports the nodes' fences in place of a version, and two reports show whether anything
 * was deleted and collected between them (PROTOCOL 6.2). A report is a ballot without a client,
 * which no write has. */
#ifndef SHERD_COORD_OPERATION_ABSENCE_H
#define SHERD_COORD_OPERATION_ABSENCE_H

#include "coord/operation/choose.h"

static inline struct sherd_ballot sherd_absence_of(uint32_t epoch, const struct sherd_answers *a)
{
    return (struct sherd_ballot){.epoch = epoch,
                                 .clock = (uint64_t)a->confirmed_most << 32 | a->collected_most};
}

/* Whether the version that a validation found is such a report, or zero. */
static inline bool sherd_absence_is_report(struct sherd_ballot found) { return found.client == 0; }

/* Whether no tombstone that became complete after `earlier` was collected before `later`. */
static inline bool sherd_absence_has_lasted(struct sherd_ballot earlier, struct sherd_ballot later)
{
    return earlier.epoch != 0 && later.epoch == earlier.epoch &&
           (uint32_t)later.clock <= earlier.clock >> 32;
}

#endif
