/* journal.h - the writes of a namespace that its origin does not have yet.
 *
 * A key's entry is a reserved key with the newest value, or with a note that it was deleted. It is
 * never evicted, does not expire, and takes the origin's place for a fetch. Only the holder of the
 * key's write lock adds one. Only the holder of its flush lock removes one, after the origin has
 * taken that very version. So while a key has no entry, no older write is on its way out. */
#ifndef SHERD_SERVER_ORIGIN_JOURNAL_H
#define SHERD_SERVER_ORIGIN_JOURNAL_H

#include "server/origin/push.h"

struct sherd_journal_entry {
    struct sherd_origin_change change; /* borrows from `stored` */
    struct sherd_value stored;
};

/* After OK the caller frees out->stored. NOT_FOUND: the origin is up to date. */
enum sherd_outcome sherd_journal_read(struct sherd_worker *w, struct sherd_journal_entry *out);

/* The change must not be in chunks. */
enum sherd_outcome sherd_journal_add(struct sherd_worker *w,
                                     const struct sherd_origin_change *change);

/* Writes the key's entry to the origin. OK: there is none any more. CONFLICT: a newer one has come
 * meanwhile. TIMEOUT: another holds the flush lock, which is waited for unless it `gives_up`. */
enum sherd_outcome sherd_journal_flush(struct sherd_worker *w, bool gives_up);

#endif
