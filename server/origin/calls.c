#include "server/origin/calls.h"

#include <sherd/async.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "server/origin/mounts.h"

/* Passes a source on, and notes its fingerprint in the lock before the last bytes. */
struct printer {
    struct sherd_worker *worker;
    struct sherd_origin_lock *lock;
    struct sherd_backend_source source; /* its size is what is left */
    XXH64_state_t state;
};

static constexpr struct sherd_backend_result STOPPED = {.status = SHERD_BACKEND_STOPPED};

struct chunks_source {
    struct sherd_worker *worker;
    struct sherd_download *download;
    enum sherd_outcome outcome;
};

static bool read_bytes(void *context, void *buffer, size_t size)
{
    struct sherd_bytes *rest = context;

    if (size > rest->size) return false;
    if (size == 0) return true;
    memcpy(buffer, rest->data, size);
    *rest = (struct sherd_bytes){(const uint8_t *)rest->data + size, rest->size - size};
    return true;
}

static bool read_chunks(void *context, void *buffer, size_t size)
{
    struct chunks_source *source = context;
    size_t got = 0;

    for (size_t at = 0; at < size; at += got) {
        if (sherd_worker_is_late(source->worker) ||
            sherd_get_read(source->download, (uint8_t *)buffer + at, size - at, &got,
                           &source->outcome) < 0)
            return false;
        if (source->outcome != SHERD_OK || got == 0) return false;
    }
    return true;
}

/* The fingerprint of no value, and the seed of all others. */
static uint64_t seed_of(const struct sherd_worker *w)
{
    return XXH64(w->ns.origin, strlen(w->ns.origin), 0);
}

static bool note_if_complete(struct printer *p)
{
    return p->source.size != 0 ||
           sherd_origin_lock_note(p->worker, p->lock, XXH64_digest(&p->state));
}

static bool read_and_print(void *context, void *buffer, size_t size)
{
    struct printer *p = context;

    if (!p->source.read(p->source.context, buffer, size)) return false;
    p->source.size -= size;
    return size == 0 || (XXH64_update(&p->state, buffer, size) == XXH_OK && note_if_complete(p));
}

static struct sherd_backend_result put(struct sherd_worker *w, struct sherd_backend_source source,
                                       struct sherd_origin_lock *lock)
{
    struct printer p = {.worker = w, .lock = lock, .source = source};

    XXH64_reset(&p.state, seed_of(w));
    if (!note_if_complete(&p)) return STOPPED;
    return sherd_backend_put(w->backend, w->key.name,
                             (struct sherd_backend_source){source.size, read_and_print, &p},
                             w->deadline_us);
}

/* The chunks are read as those of a value, although they have not become one yet. */
static struct sherd_backend_result put_chunks(struct sherd_worker *w,
                                              const struct sherd_chunks_name *chunks,
                                              struct sherd_origin_lock *lock)
{
    const struct sherd_op look = {.kind = SHERD_OP_LOOK,
                                  .ns = sherd_worker_ns(w),
                                  .key = w->key.name,
                                  .size = chunks->size,
                                  .large = chunks->stamp,
                                  .uploader = chunks->uploader};
    struct chunks_source source = {.worker = w};

    if (sherd_get_open(w->client, &look, &source.download) < 0) return STOPPED;

    struct sherd_backend_result result =
        put(w, (struct sherd_backend_source){chunks->size, read_chunks, &source}, lock);

    sherd_get_end(source.download);
    return result;
}

static struct sherd_backend_result send_change(struct sherd_worker *w,
                                               const struct sherd_origin_change *change,
                                               struct sherd_origin_lock *lock)
{
    struct sherd_bytes rest = change->value;

    if (change->is_deletion)
        return sherd_origin_lock_note(w, lock, seed_of(w))
                   ? sherd_backend_delete(w->backend, w->key.name, w->deadline_us)
                   : STOPPED;
    if (change->chunks.stamp != 0) return put_chunks(w, &change->chunks, lock);
    return put(w, (struct sherd_backend_source){rest.size, read_bytes, &rest}, lock);
}

/* It is asked after a call too, since a file system may have been unmounted just before that. */
static bool is_ready(struct sherd_worker *w)
{
    struct sherd_backend_result failure;

    if (!sherd_worker_backend(w)) return false;
    if (sherd_mounts_check(w, &failure)) return true;
    sherd_worker_fail(w, &failure);
    return false;
}

enum sherd_outcome sherd_origin_put(struct sherd_worker *w,
                                    const struct sherd_origin_change *change,
                                    struct sherd_origin_lock *lock)
{
    if (sherd_worker_is_late(w)) return SHERD_TIMEOUT;
    if (!is_ready(w)) return SHERD_ORIGIN_FAILED;

    struct sherd_backend_result result = send_change(w, change, lock);

    lock->lingers = result.status == SHERD_BACKEND_OK ? !is_ready(w) : result.is_uncertain;
    if (result.status == SHERD_BACKEND_OK) {
        if (lock->lingers) return SHERD_UNCERTAIN;
        atomic_fetch_add(&w->counters->writes, 1);
        return SHERD_OK;
    }
    if (result.status == SHERD_BACKEND_STOPPED && !result.is_uncertain) return SHERD_TIMEOUT;
    return sherd_worker_fail(w, &result);
}

enum sherd_outcome sherd_origin_get(struct sherd_worker *w, struct sherd_backend_sink sink)
{
    if (!is_ready(w)) return SHERD_ORIGIN_FAILED;
    atomic_fetch_add(&w->counters->fetches, 1);

    struct sherd_backend_result result =
        sherd_backend_get(w->backend, w->key.name, sink, w->deadline_us);

    if (result.status == SHERD_BACKEND_STOPPED) return SHERD_TIMEOUT;
    if (result.status != SHERD_BACKEND_OK && result.status != SHERD_BACKEND_ABSENT)
        return sherd_worker_fail(w, &result);
    if (!is_ready(w)) return SHERD_ORIGIN_FAILED;
    if (result.status == SHERD_BACKEND_OK) return SHERD_OK;
    atomic_fetch_add(&w->counters->absent, 1);
    return SHERD_NOT_FOUND;
}

static bool print_piece(void *state, struct sherd_bytes piece)
{
    return XXH64_update(state, piece.data, piece.size) == XXH_OK;
}

enum sherd_outcome sherd_origin_fingerprint(struct sherd_worker *w, uint64_t *out)
{
    struct sherd_backend_labels labels;
    XXH64_state_t state;

    XXH64_reset(&state, seed_of(w));

    enum sherd_outcome outcome =
        sherd_origin_get(w, (struct sherd_backend_sink){print_piece, &state, &labels});

    *out = outcome == SHERD_OK ? XXH64_digest(&state) : seed_of(w);
    return outcome == SHERD_NOT_FOUND ? SHERD_OK : outcome;
}
