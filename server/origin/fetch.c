#include "server/origin/fetch.h"

#include <sherd/async.h>
#include <sherd/attributes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "server/origin/calls.h"
#include "server/origin/journal.h"

/* A value above 4 MiB, or one that a write depends on, can only be used from the cache. */
static constexpr uint64_t UNCACHEABLE_MS = 2000;

/* Where the origin's bytes go: into memory, and into an upload once they are too many. */
struct intake {
    struct sherd_worker *worker;
    struct sherd_version seen; /* zero: the cache has no space for a marker */
    bool has_value;            /* `seen` is that of a value */
    bool is_lost;              /* ... which is LOST */
    struct sherd_backend_labels labels;
    uint8_t attributes[SHERD_FETCH_ATTRIBUTES_SIZE];
    struct sherd_value small;
    size_t capacity;
    uint64_t size;
    struct sherd_upload *upload;
    enum sherd_outcome outcome;
};

static bool is_zero(struct sherd_version v) { return sherd_ballot_is_zero(sherd_ballot_of(v)); }

/* A full cache has a write wait for space, which a reader need not. */
static uint32_t step_ms_of(const struct sherd_worker *w)
{
    uint32_t half_ms = sherd_clock_ms_until(w->deadline_us) / 2 + 1;

    return MIN(half_ms, SHERD_WORKER_STEP_MS);
}

/* Sets `seen`, `has_value` and `is_lost`. Returns OK whether or not there is a value. */
static enum sherd_outcome look(struct intake *in)
{
    struct sherd_op op = {.kind = SHERD_OP_LOOK, .tell_deletion = true};

    sherd_worker_run(in->worker, &op);
    in->seen = op.result.version;
    in->is_lost = op.outcome == SHERD_LOST && !is_zero(in->seen); /* else the whole partition is */
    in->has_value = op.outcome == SHERD_OK || in->is_lost;
    sherd_value_fini(&op.result);
    return op.outcome == SHERD_NOT_FOUND || in->is_lost ? SHERD_OK : op.outcome;
}

/* Sets `seen`. The marker of another fetch serves as well as a new one. CONFLICT: begin again. */
static enum sherd_outcome mark(struct intake *in)
{
    struct sherd_worker *w = in->worker;
    struct sherd_op op = {.kind = SHERD_OP_MARK,
                          .expires_ms = sherd_worker_deadline_ms(w),
                          .timeout_ms = step_ms_of(w)};
    enum sherd_outcome outcome = sherd_worker_run(w, &op);

    if (outcome == SHERD_OK) in->seen = op.result.version;
    if (outcome == SHERD_FULL) return SHERD_OK;
    if (outcome == SHERD_UNCERTAIN || outcome == SHERD_TIMEOUT) return SHERD_CONFLICT;
    if (outcome != SHERD_CONFLICT && outcome != SHERD_LOST) return outcome;
    outcome = look(in);
    return outcome == SHERD_OK && is_zero(in->seen) ? SHERD_CONFLICT : outcome;
}

static enum sherd_outcome keep(struct intake *in, struct sherd_bytes piece)
{
    if (in->size > in->capacity) {
        size_t capacity = MIN(MAX(in->size, 2 * in->capacity), SHERD_VALUE_MAX);
        void *data = realloc(in->small.data, capacity);

        if (!data) return SHERD_NO_QUORUM;
        in->small.data = data;
        in->capacity = capacity;
    }
    if (piece.size != 0) memcpy((uint8_t *)in->small.data + in->small.size, piece.data, piece.size);
    in->small.size += piece.size;
    return SHERD_OK;
}

static enum sherd_outcome upload(struct intake *in, struct sherd_bytes piece)
{
    enum sherd_outcome outcome = SHERD_OK;

    return sherd_put_write(in->upload, piece, &outcome) < 0 ? SHERD_NO_QUORUM : outcome;
}

/* The write that caches the value, without its bytes. Only a compare-and-set replaces a LOST
 * marker. The origin can shorten the namespace's expiry, but not extend it. */
static struct sherd_op fill_of(struct intake *in)
{
    const struct sherd_worker *w = in->worker;
    const struct sherd_bytes type = {in->labels.media_type, strlen(in->labels.media_type)};
    uint64_t fresh_ms = in->labels.is_uncacheable ? UNCACHEABLE_MS : in->labels.fresh_ms;
    size_t size = 0;

    if (type.size != 0)
        sherd_attributes_add(in->attributes, sizeof(in->attributes), &size,
                             SHERD_ATTRIBUTE_CONTENT_TYPE, type);
    return (struct sherd_op){
        .kind = in->is_lost ? SHERD_OP_CAS : SHERD_OP_FILL,
        .ns = sherd_worker_ns(w),
        .key = w->key.name,
        .expect = in->seen,
        .attributes = {in->attributes, size},
        .ttl_ms = w->ns.ttl_ms != 0 ? MIN(fresh_ms, w->ns.ttl_ms) : fresh_ms
    };
}

static enum sherd_outcome begin_upload(struct intake *in)
{
    struct sherd_worker *w = in->worker;
    const struct sherd_op fill = fill_of(in);

    if (is_zero(in->seen)) return SHERD_FULL;
    if (sherd_put_open(w->client, &fill, sherd_clock_ms_until(w->deadline_us), &in->upload) < 0)
        return SHERD_NO_QUORUM;
    sherd_put_expect(in->upload, MAX(in->labels.size, in->size));
    return upload(in, (struct sherd_bytes){in->small.data, in->small.size});
}

static enum sherd_outcome add(struct intake *in, struct sherd_bytes piece)
{
    in->size += piece.size;
    if (atomic_load(in->worker->is_stopping)) return SHERD_NO_QUORUM;
    if (sherd_rules_forbid(&in->worker->ns, in->size)) return SHERD_TOO_BIG;
    if (in->size <= SHERD_VALUE_MAX) return keep(in, piece);

    enum sherd_outcome outcome = in->upload ? SHERD_OK : begin_upload(in);

    return outcome == SHERD_OK ? upload(in, piece) : outcome;
}

static bool on_piece(void *context, struct sherd_bytes piece)
{
    struct intake *in = context;

    in->outcome = add(in, piece);
    return in->outcome == SHERD_OK;
}

static enum sherd_outcome read_newest(struct intake *in)
{
    struct sherd_stored_change entry;
    enum sherd_outcome outcome = sherd_journal_read(in->worker, &entry);

    in->small = entry.stored;
    if (outcome != SHERD_NOT_FOUND)
        return outcome == SHERD_OK && entry.change.is_deletion ? SHERD_NOT_FOUND : outcome;
    outcome = sherd_origin_get(in->worker, (struct sherd_backend_sink){on_piece, in, &in->labels});
    return in->outcome != SHERD_OK ? in->outcome : outcome;
}

static enum sherd_outcome remove_seen(const struct intake *in)
{
    struct sherd_op remove = {.kind = SHERD_OP_REMOVE, .expect = in->seen, .use_expect = true};

    return sherd_worker_run(in->worker, &remove);
}

static enum sherd_outcome store(struct intake *in, struct sherd_fetch *fetch)
{
    const struct sherd_bytes value = {in->small.data, in->small.size};
    struct sherd_op fill = fill_of(in);
    enum sherd_outcome outcome = SHERD_FULL;

    if (in->upload) return sherd_put_commit(in->upload, &fill) < 0 ? SHERD_NO_QUORUM : fill.outcome;
    fill.value = value;
    fill.timeout_ms = step_ms_of(in->worker);
    if (in->labels.is_uncacheable && !fetch->must_cache) {
        outcome = in->has_value ? remove_seen(in) : SHERD_OK;
        if (outcome != SHERD_OK) return outcome;
    } else {
        if (!is_zero(in->seen)) outcome = sherd_worker_run(in->worker, &fill);
        /* A refresh must not succeed while the old value may still be there. */
        if (outcome == SHERD_OK || outcome == SHERD_CONFLICT || in->has_value) return outcome;
    }
    memcpy(fetch->attributes, in->attributes, fill.attributes.size);
    fetch->attributes_size = fill.attributes.size;
    fetch->is_uncached = true;
    fetch->value = in->small;
    fetch->value.version = sherd_worker_uncached_version(value);
    in->small = (struct sherd_value){0};
    return SHERD_OK;
}

/* Those who have come during the fetch may be told NOT_FOUND only if nothing was written since. */
static enum sherd_outcome confirm_absence(struct intake *in, struct sherd_fetch *fetch)
{
    struct intake now = {.worker = in->worker};
    enum sherd_outcome outcome;

    /* The value may have been written only here, and its loss must not be hidden. */
    if (in->is_lost && in->worker->ns.write_mode == SHERD_WRITE_NONE) return SHERD_LOST;
    fetch->is_uncached = is_zero(in->seen);
    if (fetch->is_uncached) return SHERD_NOT_FOUND;
    if (in->has_value) {
        outcome = remove_seen(in);
        return outcome == SHERD_OK ? SHERD_NOT_FOUND : outcome;
    }
    if (fetch->gather) fetch->gather(fetch->context);
    outcome = look(&now);
    if (outcome != SHERD_OK) return outcome;
    return sherd_ballot_equal(sherd_ballot_of(now.seen), sherd_ballot_of(in->seen))
               ? SHERD_NOT_FOUND
               : SHERD_CONFLICT;
}

/* CONFLICT: the key has changed meanwhile. */
static enum sherd_outcome attempt(struct sherd_worker *w, struct sherd_fetch *fetch)
{
    struct intake in = {.worker = w};
    enum sherd_outcome outcome = mark(&in);

    if (outcome != SHERD_OK || (in.has_value && !in.is_lost && !fetch->is_refresh)) return outcome;
    fetch->is_refresh = false; /* another attempt must not replace what has won against this one */
    outcome = read_newest(&in);
    if (outcome == SHERD_OK) {
        outcome = store(&in, fetch);
        if (outcome == SHERD_NOT_FOUND) outcome = SHERD_CONFLICT; /* the LOST marker is gone */
    } else if (outcome == SHERD_NOT_FOUND) {
        outcome = confirm_absence(&in, fetch);
    }
    sherd_put_end(in.upload);
    sherd_value_fini(&in.small);
    return outcome;
}

enum sherd_outcome sherd_fetch_run(struct sherd_worker *w, struct sherd_fetch *fetch)
{
    while (!sherd_worker_is_late(w)) {
        enum sherd_outcome outcome = attempt(w, fetch);

        if (outcome != SHERD_CONFLICT)
            return outcome == SHERD_UNCERTAIN ? SHERD_NO_QUORUM : outcome;
    }
    return atomic_load(w->is_stopping) ? SHERD_NO_QUORUM : SHERD_TIMEOUT;
}
