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

/* Returns OK with the version of a lock that has lapsed or is lost, and CONFLICT for one that is
 * held. */
static enum sherd_outcome find_lapsed(struct sherd_worker *w, const char *prefix,
                                      struct sherd_version *version)
{
    struct sherd_op get = {.kind = SHERD_OP_GET, .tell_deletion = true};
    uint64_t until_ms = 0;

    if (sherd_worker_run_on(w, prefix, &get) != SHERD_OK && get.outcome != SHERD_LOST)
        return get.outcome;
    if (get.result.size == sizeof(until_ms)) {
        struct sherd_bytes_reader in =
            sherd_bytes_read((struct sherd_bytes){get.result.data, get.result.size});

        until_ms = sherd_bytes_take_u64(&in);
    }
    *version = get.result.version;
    sherd_value_fini(&get.result);
    return until_ms <= sherd_now_ms(w->client) ? SHERD_OK : SHERD_CONFLICT;
}

static enum sherd_outcome try_take(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    uint8_t until[sizeof(uint64_t)];
    struct sherd_op cas = {
        .kind = SHERD_OP_CAS, .value = {until, sizeof(until)}
    };

    sherd_bytes_put_u64(until, sherd_worker_deadline_ms(w) + SHERD_LOCK_MARGIN_MS);
    sherd_worker_run_on(w, lock->prefix, &cas);
    lock->has_lapsed = cas.outcome == SHERD_CONFLICT || cas.outcome == SHERD_LOST;
    if (lock->has_lapsed) {
        cas = (struct sherd_op){.kind = SHERD_OP_CAS, .value = cas.value};

        enum sherd_outcome outcome = find_lapsed(w, lock->prefix, &cas.expect);

        if (outcome != SHERD_OK) return outcome;
        sherd_worker_run_on(w, lock->prefix, &cas);
    }
    lock->version = cas.result.version;
    lock->safe_until_us = w->deadline_us + LATE_START_MS * UINT64_C(1000);
    return cas.outcome;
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

void sherd_origin_lock_release(struct sherd_worker *w, const struct sherd_origin_lock *lock)
{
    uint8_t until[sizeof(uint64_t)];
    struct sherd_op op = {.kind = SHERD_OP_REMOVE,
                          .expect = lock->version,
                          .use_expect = true,
                          .timeout_ms = SHERD_WORKER_STEP_MS};

    if (lock->lingers) {
        sherd_bytes_put_u64(until, sherd_now_ms(w->client) + SHERD_LOCK_MARGIN_MS);
        op.kind = SHERD_OP_CAS;
        op.value = (struct sherd_bytes){until, sizeof(until)};
    }
    sherd_worker_run_on(w, lock->prefix, &op);
}
