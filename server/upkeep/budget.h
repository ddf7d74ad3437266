/* budget.h - the memory budget: how much the process may use, and how much of that is for records.
 *
 * `max_memory` bounds the whole process. This module measures what is resident, returns free pages
 * to the kernel near the limit and whenever release.h says so, and sets the limit of the memory
 * store accordingly. */
#ifndef SHERD_SERVER_UPKEEP_BUDGET_H
#define SHERD_SERVER_UPKEEP_BUDGET_H

#include "server/common/signals.h"
#include "server/common/unread.h"
#include "server/node/counters.h"
#include "server/node/local_clock.h"
#include "server/node/stores.h"
#include "server/upkeep/prefault.h"
#include "server/upkeep/release.h"

/* Set the pointers, and zero the rest. */
struct sherd_budget {
    const struct sherd_local_clock *clock;
    const struct sherd_stores *stores;
    const struct sherd_counters *counters;
    struct sherd_signals *signals;
    const struct sherd_unread *unread; /* may be NULL */

    uint64_t bytes;        /* of the process */
    uint64_t spare;        /* for messages in transit, and for repairs */
    uint64_t messages_max; /* that may wait, of one connection */
    uint64_t window;       /* credit that each session has without asking */
    uint64_t copied;       /* of a reply: shards beyond are shared, but for small ones */
    uint64_t peak;         /* most bytes of records and unread answers since it was trimmed */
    uint64_t unread_peak;  /* most bytes of unread answers since it was last looked at */
    uint64_t trimmed;      /* fewest bytes that were resident since then */
    uint64_t due_ms;       /* it is looked at again then ... */
    uint64_t due_traffic;  /* ... or at so many bytes in and out */
    struct sherd_largest {
        uint32_t value, shard; /* bytes */
    } lately, in_period;       /* lately: also in the period before */
    uint64_t period_end_ms;
    struct sherd_prefault prefault;
    struct sherd_release release;
};

/* Sets the budget, its shares, and the options of malloc. 0 stands for three quarters of what the
 * machine, the control groups and the limit on addresses allow. It may be called again. */
void sherd_budget_set(struct sherd_budget *b, uint64_t bytes);

/* Keeps the process within the budget; cheap in most turns. */
void sherd_budget_fit(struct sherd_budget *b);

/* The resident memory that counts against the budget, or 0 if it is not known. Beside a store on
 * disk, pages of files are left out: the kernel takes those back when it must. */
uint64_t sherd_budget_resident_bytes(const struct sherd_budget *b);

/* Somebody writes this value, whether or not it is taken. */
void sherd_budget_note_size(struct sherd_budget *b, const struct sherd_request *r);

#endif
