#include "server/origin/doubt.h"

#include "client/base/log.h"
#include "coord/base/bytes.h"

#define RECORD SHERD_CLAIM_ORIGIN_LOCKS "d"

static constexpr uint64_t LASTS_MS = 10ULL * 60 * 1000;
static constexpr size_t OPEN_MAX = 128;

struct doubt {
    struct sherd_version version; /* of the record; the holders of both locks write it */
    uint64_t expires_ms;
    uint64_t kept; /* the fingerprint of the newest write that the origin has taken */
    uint8_t older; /* how many of `open` were sent before that */
    uint8_t count;
    uint64_t open[OPEN_MAX]; /* the oldest first, and each once */
};

/* Returns OK, with a count of 0 if there is no doubt. */
static enum sherd_outcome load(struct sherd_worker *w, struct doubt *d)
{
    struct sherd_op get = {
        .kind = SHERD_OP_GET, .tell_deletion = true, .timeout_ms = SHERD_WORKER_STEP_MS};

    *d = (struct doubt){};
    if (sherd_worker_run_on(w, RECORD, &get) != SHERD_NOT_FOUND) d->version = get.result.version;
    if (get.outcome != SHERD_OK)
        return get.outcome == SHERD_NOT_FOUND || get.outcome == SHERD_LOST ? SHERD_OK : get.outcome;

    struct sherd_bytes_reader in =
        sherd_bytes_read((struct sherd_bytes){get.result.data, get.result.size});

    d->expires_ms = get.result.expires_ms;
    d->kept = sherd_bytes_take_u64(&in);
    d->older = sherd_bytes_take_u8(&in);
    while (d->count < OPEN_MAX && sherd_bytes_left(&in) >= sizeof(uint64_t))
        d->open[d->count++] = sherd_bytes_take_u64(&in);
    if (d->older > d->count) d->older = d->count;
    sherd_value_fini(&get.result);
    return SHERD_OK;
}

static enum sherd_outcome store(struct sherd_worker *w, const struct doubt *d)
{
    uint8_t bytes[sizeof(*d)];
    uint8_t *at = sherd_bytes_put_u8(sherd_bytes_put_u64(bytes, d->kept), d->older);

    static_assert(sizeof(bytes) <= SHERD_CLAIM_BYTES_MAX, "a full store takes it");
    for (size_t i = 0; i < d->count; i++)
        at = sherd_bytes_put_u64(at, d->open[i]);

    struct sherd_op set = {
        .kind = SHERD_OP_CAS,
        .expect = d->version,
        .value = {bytes, (size_t)(at - bytes)},
        .expires_ms = d->expires_ms,
        .timeout_ms = SHERD_WORKER_STEP_MS
    };

    return sherd_worker_run_on(w, RECORD, &set);
}

/* Returns `count` if it is not there. */
static size_t place_of(const struct doubt *d, uint64_t fingerprint)
{
    size_t place = 0;

    while (place < d->count && d->open[place] != fingerprint)
        place++;
    return place;
}

static void add_open(struct doubt *d, uint64_t fingerprint)
{
    size_t place = place_of(d, fingerprint);

    if (place == OPEN_MAX) place = 0;
    if (place < d->count) {
        d->count--;
        memmove(d->open + place, d->open + place + 1, (d->count - place) * sizeof(*d->open));
        if (place < d->older) d->older--;
    }
    d->open[d->count++] = fingerprint;
}

/* If the write cannot be recorded, the lock is left to lapse again. */
enum sherd_outcome sherd_doubt_take_lock(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    enum sherd_outcome outcome = sherd_origin_lock_take(w, lock);
    struct doubt d;

    if (outcome != SHERD_OK || !lock->has_open) return outcome;
    lock->lingers = load(w, &d) != SHERD_OK;
    if (!lock->lingers) {
        add_open(&d, lock->open);
        d.expires_ms = sherd_now_ms(w->client) + LASTS_MS;
        lock->lingers = store(w, &d) != SHERD_OK;
    }
    lock->has_open = lock->lingers;
    if (!lock->lingers) return SHERD_OK;
    sherd_origin_lock_release(w, lock);
    return SHERD_NO_QUORUM;
}

/* No copy is needed if the only open write is an attempt with the same value. */
static bool keep(struct sherd_worker *w, struct doubt *d, const struct sherd_origin_change *change,
                 uint64_t fingerprint)
{
    bool is_needed = d->count > 1 || d->open[0] != fingerprint;

    if (is_needed &&
        sherd_origin_change_store(w, SHERD_DOUBT_KEPT, change, d->expires_ms) != SHERD_OK)
        return false;
    d->kept = fingerprint;
    d->older = is_needed ? d->count : 0;
    return store(w, d) == SHERD_OK;
}

enum sherd_outcome sherd_doubt_push(struct sherd_worker *w,
                                    const struct sherd_origin_change *change,
                                    struct sherd_origin_lock *lock)
{
    struct doubt d;

    if (load(w, &d) != SHERD_OK) return SHERD_NO_QUORUM;

    enum sherd_outcome outcome = sherd_origin_put(w, change, lock);

    if (outcome != SHERD_OK || d.count == 0) return outcome;
    return keep(w, &d, change, lock->open) ? SHERD_OK : SHERD_UNCERTAIN;
}

bool sherd_doubt_is_overtaken(struct sherd_worker *w)
{
    struct doubt d;
    uint64_t found = 0;

    return w->ns.write_mode != SHERD_WRITE_NONE && load(w, &d) == SHERD_OK && d.older != 0 &&
           sherd_origin_fingerprint(w, &found) == SHERD_OK && found != d.kept &&
           place_of(&d, found) < d.older;
}

/* A fetch may have cached the older value meanwhile. The chunks of a large value last only while
 * it is cached, so the cache is not touched before they are sent. */
void sherd_doubt_repair(struct sherd_worker *w, struct sherd_origin_lock *lock)
{
    struct sherd_stored_change kept = {};

    if (!sherd_doubt_is_overtaken(w)) return;

    enum sherd_outcome outcome = sherd_origin_change_load(w, SHERD_DOUBT_KEPT, &kept);

    if (outcome == SHERD_OK) outcome = sherd_origin_put(w, &kept.change, lock);
    sherd_value_fini(&kept.stored);
    if (outcome == SHERD_OK) sherd_worker_drop_cached(w);
    log_warn("the origin of the namespace %s has carried out a failed write after a later one, "
             "which %s",
             w->ns.name, outcome == SHERD_OK ? "was sent again" : "could not be sent again");
}
