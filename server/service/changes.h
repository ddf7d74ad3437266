/* changes.h - what has changed on this node lately, for who watches: LIST CHANGES.
 *
 * The newest few MiB of it, and only while somebody asks: nothing grows with the number of those
 * who watch, or when they are slow. Who falls behind is told where the records begin now, and that
 * this is not where he was.
 *
 * The request's `since` is the position to go on from, 0: from now on; its body the prefix of keys.
 * The answer's body: from, next (`u64` each), the origin (coord/operation/watch_origin.h), and
 * items as in other pages: a key, the entries that were dropped undecided, and the one that stands
 * (coord/operation/feed.h). `from` is `since`, unless some are missing. With END there is no more
 * at present.
 */
#ifndef SHERD_SERVER_SERVICE_CHANGES_H
#define SHERD_SERVER_SERVICE_CHANGES_H

#include <stdbool.h>

#include "coord/operation/watch_origin.h"
#include "coord/wire/wire.h"
#include "server/access/rights.h"

enum {
    SHERD_CHANGES_BYTES = 8 << 20, /* in two halves: when one is full the older one goes */
    SHERD_CHANGES_BLOCK_BYTES = 2 << 10,
    SHERD_CHANGES_BLOCKS = SHERD_CHANGES_BYTES / 2 / SHERD_CHANGES_BLOCK_BYTES, /* of a half */
    SHERD_CHANGES_ORIGIN_AT = 16, /* in an answer's body */
    SHERD_CHANGES_HEAD =
        SHERD_CHANGES_ORIGIN_AT + SHERD_WATCH_ORIGIN_BYTES, /* of an answer's body */
};

/* Zero it before first use. */
struct sherd_changes {
    struct sherd_writer_buffer half[2]; /* items; the newer one first */
    uint64_t end;                       /* position behind the newest; 0: nobody watches */
    uint64_t asked_ms;                  /* when somebody asked last */
    bool has_attempts;                  /* somebody has asked with SHERD_FEED_WITH_ATTEMPTS */
    /* For each block of each half, where the item begins that holds its first byte. */
    uint32_t item_at[2][SHERD_CHANGES_BLOCKS];
};

static inline bool sherd_changes_are_wanted(const struct sherd_changes *c) { return c->end != 0; }

void sherd_changes_add(struct sherd_changes *c, struct sherd_bytes key,
                       const struct sherd_entry *entries, uint8_t count);

/* Whoever asks again is told that records are missing: there were some that did not come true, or
 * nobody has asked for long. */
void sherd_changes_reset(struct sherd_changes *c);

/* Forgets them when nobody has asked for a while. */
void sherd_changes_tick(struct sherd_changes *c, uint64_t now_ms);

/* Fills `page`, which has room for SHERD_CHANGES_HEAD and `limit` bytes, but leaves the origin to
 * the caller. Only keys that `rights` may see are listed. Returns whether that is all there is at
 * present. -ENOMEM: nothing can be kept. */
int sherd_changes_list(struct sherd_changes *c, uint64_t since, struct sherd_bytes prefix,
                       const struct sherd_rights *rights, uint32_t limit, uint64_t now_ms,
                       struct sherd_writer_buffer *page);

void sherd_changes_fini(struct sherd_changes *c);

#endif
