/* lock.h - locks on a key that hold among all nodes, so that its agent may change at any time.
 *
 * A lock is a reserved key whose value is the cluster's time at which it lapses. That is so long
 * after its holder's deadline that the holder has finished by then. While the origin may carry out
 * a write of the holder, the lock also has its fingerprint, which passes to the next holder. */
#ifndef SHERD_SERVER_ORIGIN_LOCK_H
#define SHERD_SERVER_ORIGIN_LOCK_H

#include "coord/map/claim.h"
#include "server/origin/worker.h"

/* The holder of the first may write the key, and that of the second may flush its journal. */
#define SHERD_LOCK_WRITE SHERD_CLAIM_ORIGIN_LOCKS "w"
#define SHERD_LOCK_FLUSH SHERD_CLAIM_ORIGIN_LOCKS "f"

constexpr uint32_t SHERD_LOCK_MARGIN_MS = 3000;

struct sherd_origin_lock {
    const char *prefix; /* set by the caller: one of the above */
    bool gives_up;      /* set by the caller: it does not wait for another holder */
    bool lingers;       /* set by the holder: the origin may still act, and should do so first */
    bool has_lapsed; /* the last holder never released it, and may have left its work half done */
    bool has_open;
    uint64_t open; /* the fingerprint */
    uint64_t until_ms;
    struct sherd_version version;
    uint64_t safe_until_us;
};

/* Returns OK, TIMEOUT if another holds it, or why the cluster has failed. Never UNCERTAIN. */
enum sherd_outcome sherd_origin_lock_take(struct sherd_worker *w, struct sherd_origin_lock *lock);

/* Puts a fingerprint into the lock. Returns false if that has failed, or may have. */
bool sherd_origin_lock_note(struct sherd_worker *w, struct sherd_origin_lock *lock, uint64_t open);

/* Whether a step that begins now ends before the lock lapses. */
bool sherd_origin_lock_is_safe(const struct sherd_origin_lock *lock);

/* If this fails, the lock lapses. One that `lingers` does so SHERD_LOCK_MARGIN_MS from now. */
void sherd_origin_lock_release(struct sherd_worker *w, struct sherd_origin_lock *lock);

#endif
