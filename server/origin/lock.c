#include "server/origin/lock.h"

#include <unistd.h>

#include "client/base/clock.h"
#include "coord/base/bytes.h"

enum {
    RETRY_US = 10000,
    LATE_START_MS = 500, /* a last step may begin so long after the deadline */
};

static_assert(SHERD_LOCK_MARGIN_MS >= LATE_START_MS + SHERD_WORKER_STEP_MS + 1000,
              "a second is left for the clocks");

/* Replaces the lock of `lock->version` by what *lock says. */
static enum sherd_outcome store(struct sherd_worker *w, struct sherd_origin_lock *lock,
                                uint32_t timeout_ms)
{
    uint8_t bytes[2 * sizeof(uint64_t)];
    uint8_t *end = sherd_bytes_put_u64(bytes, lock->until_ms);

    if (lock->has_open) end = sherd_bytes_put_u64(end, lock->open);

    struct sherd_op cas = {
        .kind = SHERD_OP_CAS,
        .value = {bytes, (size_t)(end - bytes)},
        .expect = lock->version,
        .timeout_ms = timeout_ms
    };

    if (sherd_worker_run_on(w, lock->prefix, &cas) == SHERD_OK) lock->version = cas.result.version;
    return cas.outcome;
}

/* Returns OK with the version and the fingerprint of a lock that has lapsed or is lost, and
 * CONFLICT for one that is held. */
static enum sherd_outcome find_lapsed(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    struct sherd_op get = {.kind = SHERD_OP_GET, .tell_deletion = true};
    uint64_t until_ms = 0;

    if (sherd_worker_run_on(w, lock->prefix, &get) != SHERD_OK && get.outcome != SHERD_LOST)
        return get.outcome;
    if (get.result.size >= sizeof(until_ms)) {
        struct sherd_bytes_reader in =
            sherd_bytes_read((struct sherd_bytes){get.result.data, get.result.size});

        until_ms = sherd_bytes_take_u64(&in);
        lock->has_open = sherd_bytes_left(&in) != 0;
        if (lock->has_open) lock->open = sherd_bytes_take_u64(&in);
    }
    lock->version = get.result.version;
    sherd_value_fini(&get.result);
    return until_ms <= sherd_now_ms(w->client) ? SHERD_OK : SHERD_CONFLICT;
}

static enum sherd_outcome try_take(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    *lock = (struct sherd_origin_lock){
        .prefix = lock->prefix,
        .gives_up = lock->gives_up,
        .until_ms = sherd_worker_deadline_ms(w) + SHERD_LOCK_MARGIN_MS,
        .safe_until_us = w->deadline_us + LATE_START_MS * UINT64_C(1000),
    };

    enum sherd_outcome outcome = store(w, lock, 0);

    lock->has_lapsed = outcome == SHERD_CONFLICT || outcome == SHERD_LOST;
    if (!lock->has_lapsed) return outcome;
    outcome = find_lapsed(w, lock);
    return outcome == SHERD_OK ? store(w, lock, 0) : outcome;
}

enum sherd_outcome sherd_origin_lock_take(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    while (!sherd_worker_is_late(w)) {
        enum sherd_outcome outcome = try_take(w, lock);

        if (outcome == SHERD_UNCERTAIN) return SHERD_NO_QUORUM;
        if (outcome != SHERD_CONFLICT && outcome != SHERD_NOT_FOUND) return outcome;
        if (lock->gives_up) break;
        usleep(RETRY_US);
    }
    return SHERD_TIMEOUT;
}

bool sherd_origin_lock_is_safe(const struct sherd_origin_lock *lock)
{
    return sherd_clock_now_us() < lock->safe_until_us;
}

bool sherd_origin_lock_note(struct sherd_worker *w, struct sherd_origin_lock *lock, uint64_t open)
{
    lock->has_open = true;
    lock->open = open;
    return store(w, lock, 0) == SHERD_OK;
}

void sherd_origin_lock_release(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    struct sherd_op remove = {.kind = SHERD_OP_REMOVE,
                              .expect = lock->version,
                              .use_expect = true,
                              .timeout_ms = SHERD_WORKER_STEP_MS};

    lock->until_ms = sherd_now_ms(w->client) + SHERD_LOCK_MARGIN_MS;
    if (lock->lingers)
        store(w, lock, SHERD_WORKER_STEP_MS);
    else
        sherd_worker_run_on(w, lock->prefix, &remove);
}
