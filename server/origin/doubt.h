/* doubt.h - makes a key's later write win against one whose fate at the origin is open.
 *
 * After a timeout, a broken connection, a proxy's 504 or the death of the agent, the origin may
 * still carry a write out, and none of the origins' protocols can fence it off. In each case the
 * write's lock lapses with its fingerprint, and the next holder adds that to a record of the key,
 * which lasts ten minutes. While it does, a write succeeds only once a copy of it is kept too. If
 * the origin is then found with the value of an older, open write, the kept one is sent again. Any
 * other value there is somebody else's, and stays. */
#ifndef SHERD_SERVER_ORIGIN_DOUBT_H
#define SHERD_SERVER_ORIGIN_DOUBT_H

#include "server/origin/calls.h"

/* The prefix of the kept write. A key that has one must be checked now and then. */
#define SHERD_DOUBT_KEPT SHERD_CLAIM_ORIGIN_LOCKS "k"

/* As sherd_origin_lock_take(), and records the open write of the last holder. */
enum sherd_outcome sherd_doubt_take_lock(struct sherd_worker *w, struct sherd_origin_lock *lock);

/* Writes the change to the origin. Returns OK, UNCERTAIN, or why nothing has changed. If the origin
 * may still act, the lock that the caller holds is told to linger. */
enum sherd_outcome sherd_doubt_push(struct sherd_worker *w,
                                    const struct sherd_origin_change *change,
                                    struct sherd_origin_lock *lock);

/* Whether an older write has overtaken the kept one. False also if that cannot be found out. */
bool sherd_doubt_is_overtaken(struct sherd_worker *w);

/* Sends the kept write again if so. The caller holds both locks, and passes one of them. */
void sherd_doubt_repair(struct sherd_worker *w, struct sherd_origin_lock *lock);

#endif
