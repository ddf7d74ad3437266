/* journal.h - the writes of a namespace that its origin does not have yet.
 *
 * A key's entry is a reserved key with the newest value, or with a note that it was deleted. It is
 * never evicted, does not expire, and takes the origin's place for a fetch. Only the holder of the
 * key's write lock adds one. Only the holder of its flush lock removes one, once the origin has
 * that very version or a later write, or an operator gives it up. So while a key has no entry, no
 * older write is on its way out.
 *
 * An entry that is lost, or that the origin refuses, stays as well. A refusal is noted in a record
 * of its own, so that the finder can count such entries and pass them over. */
#ifndef SHERD_SERVER_ORIGIN_JOURNAL_H
#define SHERD_SERVER_ORIGIN_JOURNAL_H

#include "server/origin/change.h"

/* As sherd_origin_change_load(). NOT_FOUND: the origin is up to date. */
enum sherd_outcome sherd_journal_read(struct sherd_worker *w, struct sherd_stored_change *out);

/* The change must not be in chunks. */
enum sherd_outcome sherd_journal_add(struct sherd_worker *w,
                                     const struct sherd_origin_change *change);

/* Writes the key's entry to the origin. OK: there is none any more. UNSUPPORTED: it stays, because
 * it is refused or lost. CONFLICT: a newer one has come meanwhile. TIMEOUT: another holds the flush
 * lock, which is waited for unless it `gives_up`. */
enum sherd_outcome sherd_journal_flush(struct sherd_worker *w, bool gives_up);

/* Writes a later change to the origin in place of the entry, whatever its state. The caller holds
 * the write lock. Returns OK, UNCERTAIN, or why nothing has changed. */
enum sherd_outcome sherd_journal_supersede(struct sherd_worker *w,
                                           const struct sherd_origin_change *change);

/* Removes the entry if it has this version. The caller holds the write lock. */
enum sherd_outcome sherd_journal_discard(struct sherd_worker *w, struct sherd_version version);

#endif
