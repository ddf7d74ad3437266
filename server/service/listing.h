/* listing.h - answers LIST with a page: of a partition's keys, of a work queue, of the recent
 * changes, or a digest.
 *
 * Other requests wait behind a page, so each is bounded in bytes, records and time, and all pages
 * of a turn are bounded together. */
#ifndef SHERD_SERVER_SERVICE_LISTING_H
#define SHERD_SERVER_SERVICE_LISTING_H

#include "coord/replica/partition.h"
#include "server/cache/eviction.h"
#include "server/common/digest.h"
#include "server/common/signals.h"
#include "server/node/counters.h"
#include "server/node/local_clock.h"
#include "server/node/metadata.h"
#include "server/node/records.h"
#include "server/node/stores.h"
#include "server/node/work_queues.h"
#include "server/service/changes.h"
#include "server/store/slice.h"
#include "server/upkeep/load.h"

/* Set the pointers, and zero the rest. */
struct sherd_listing {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    const struct sherd_metadata *metadata;
    const struct sherd_signals *signals;
    const struct sherd_eviction *eviction;
    struct sherd_load *load;
    struct sherd_records *records;
    struct sherd_work_queues *queues;
    struct sherd_changes *changes;
    struct sherd_counters *counters;

    uint64_t slices_end_us;             /* for the pages of this turn; 0: none was asked for yet */
    size_t ordered_shard_bytes;         /* in the ordered pages of this turn */
    struct sherd_writer_buffer page;    /* the body of the last answer */
    uint8_t digest[SHERD_DIGEST_BYTES]; /* ... if that was a digest */
    struct sherd_writer_buffer repair_page; /* of LIST REPAIR: the last one, until it has arrived */
    uint64_t repair_pages;                  /* made so far */
};

void sherd_listing_fini(struct sherd_listing *l);

static inline void sherd_listing_begin_turn(struct sherd_listing *l)
{
    l->slices_end_us = 0;
    l->ordered_shard_bytes = 0;
}

/* Fills the answer, a PAGE. Its body lies in `l`, or behind the end of `reply`, to which the answer
 * must be added next. The pages that others than nodes may ask for name only keys that `rights` may
 * see. */
void sherd_listing_answer(struct sherd_listing *l, const struct sherd_request *r,
                          const struct sherd_rights *rights, struct sherd_writer_buffer *reply,
                          struct sherd_answer *a);

/* Makes room for so many bytes more in `page`. Returns false if there is no memory. */
bool sherd_listing_reserve(struct sherd_listing *l, size_t more);

/* The time for one page. Many may meet in one turn: the last get one record each. */
struct sherd_slice sherd_listing_take_slice(struct sherd_listing *l);

/* Whoever reads a list may choose by it: what it shows is shown (participant.h). False: that cannot
 * be kept now, so it must not be shown. */
bool sherd_listing_show(struct sherd_listing *l, const struct sherd_store_key *key,
                        struct sherd_record *record);

#endif
