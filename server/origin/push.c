#include "server/origin/push.h"

#include <sherd/async.h>
#include <string.h>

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

/* The chunks are read as those of a value, although they have not become one yet. */
static struct sherd_backend_result put_chunks(struct sherd_worker *w,
                                              const struct sherd_chunks_name *chunks)
{
    const struct sherd_op look = {.kind = SHERD_OP_LOOK,
                                  .ns = sherd_worker_ns(w),
                                  .key = w->key.name,
                                  .size = chunks->size,
                                  .large = chunks->stamp,
                                  .uploader = chunks->uploader};
    struct chunks_source source = {.worker = w};
    struct sherd_backend_result result = {.status = SHERD_BACKEND_STOPPED};

    if (sherd_get_open(w->client, &look, &source.download) < 0) return result;
    result = sherd_backend_put(w->backend, w->key.name,
                               (struct sherd_backend_source){chunks->size, read_chunks, &source},
                               w->deadline_us);
    sherd_get_end(source.download);
    return result;
}

static struct sherd_backend_result call(struct sherd_worker *w,
                                        const struct sherd_origin_change *change)
{
    struct sherd_bytes rest = change->value;

    if (change->is_deletion) return sherd_backend_delete(w->backend, w->key.name, w->deadline_us);
    if (change->chunks.stamp != 0) return put_chunks(w, &change->chunks);
    return sherd_backend_put(w->backend, w->key.name,
                             (struct sherd_backend_source){rest.size, read_bytes, &rest},
                             w->deadline_us);
}

enum sherd_outcome sherd_origin_push(struct sherd_worker *w,
                                     const struct sherd_origin_change *change, bool *is_in_flight)
{
    if (sherd_worker_is_late(w)) return SHERD_TIMEOUT;
    if (!sherd_worker_backend(w)) return SHERD_ORIGIN_FAILED;

    struct sherd_backend_result result = call(w, change);

    if (result.status == SHERD_BACKEND_OK) {
        atomic_fetch_add(&w->counters->writes, 1);
        return SHERD_OK;
    }
    if (result.status == SHERD_BACKEND_STOPPED && !result.is_uncertain) return SHERD_TIMEOUT;
    *is_in_flight = result.status == SHERD_BACKEND_TIMEOUT && result.is_uncertain;
    return sherd_worker_fail(w, &result);
}
