/* write.h - carries out a caller's write in a namespace whose writes reach its origin.
 *
 * Under the key's write lock, the new value goes first to the origin or to the journal, and then to
 * the cache. If the second step fails, the cached value is dropped. If that fails too, or the node
 * dies, the lock lapses, and whoever takes it next drops the cached value. */
#ifndef SHERD_SERVER_ORIGIN_WRITE_H
#define SHERD_SERVER_ORIGIN_WRITE_H

#include "server/origin/worker.h"

/* Asks whether the job's client still wants it (coord/wire/origin.h), and waits for the answer. */
typedef bool sherd_origin_confirmer(void *context, struct sherd_origin_job *job);

/* Answers the job. Returns true if it leaves something for sherd_origin_settle() to do. */
bool sherd_origin_write(struct sherd_worker *w, struct sherd_origin_job *job,
                        sherd_origin_confirmer *confirm, void *context);

/* Answers a DISCARD. */
void sherd_origin_discard(struct sherd_worker *w, struct sherd_origin_job *job);

/* Clears up after a writer that has died, and flushes the key's journal. With `checks_origin` it
 * also undoes a late write (doubt.h). OK: nothing is left that it could do. TIMEOUT or CONFLICT:
 * others are at work on the key. */
enum sherd_outcome sherd_origin_settle(struct sherd_worker *w, bool checks_origin);

#endif
