#include "client/gateway/memcached/eraser.h"

#include <stdlib.h>
#include <string.h>

#include "client/base/log.h"

enum { BYTES_MAX = 256 << 20, RUNNING_MAX = 256, PAUSE_MS = 20 };

struct erasure {
    struct gateway_job job;
    struct gateway_key key;
    struct memcached_eraser *eraser;
    STAILQ_ENTRY(erasure) link;
    char name[];
};

struct memcached_eraser {
    struct gateway_task task;
    struct gateway_jobs *jobs;
    struct gateway_sender nobody; /* it has left, so its jobs spare newer values */
    STAILQ_HEAD(, erasure) waiting;
    uint64_t due_ms;
    size_t bytes, running, dropped;
    bool is_draining;
};

/* A delete would go to the origin too, and the value that is cached is still the origin's. */
bool memcached_eraser_run(struct gateway_job *job)
{
    struct gateway_item *item = job->keys[0].item;

    if (item->exists && !item->writes_to_origin) gateway_item_delete(item);
    return true;
}

static bool may_pass(enum sherd_outcome failure)
{
    switch (failure) {
    case SHERD_OK:
    case SHERD_CONFLICT: /* the old value has been replaced */
    case SHERD_BAD_ARGUMENT:
    case SHERD_NO_NAMESPACE:
    case SHERD_LOST:
    case SHERD_DENIED:
    case SHERD_UNSUPPORTED:
    case SHERD_ORIGIN_FAILED: return false;
    default: return true;
    }
}

static void note_dropped(struct memcached_eraser *e)
{
    if (e->dropped++ == 0)
        log_warn("memcached sets have failed, and their keys may keep old values: the gateway is "
                 "stopping, or has %d MiB of such keys to delete already",
                 BYTES_MAX >> 20);
}

static void free_erasure(struct memcached_eraser *e, struct erasure *erasure)
{
    e->bytes -= sizeof(*erasure) + erasure->key.key.size;
    free(erasure);
}

static void on_done(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct erasure *erasure = (struct erasure *)job;
    struct memcached_eraser *e = erasure->eraser;

    e->running--;
    if (may_pass(outcome) && !e->is_draining) {
        e->due_ms = gateway_now_ms() + PAUSE_MS;
        STAILQ_INSERT_TAIL(&e->waiting, erasure, link);
        return;
    }
    if (may_pass(outcome)) note_dropped(e);
    free_erasure(e, erasure);
    if (e->bytes == 0 && !e->is_draining) e->dropped = 0;
}

static void begin(struct memcached_eraser *e, struct erasure *erasure)
{
    e->running++;
    gateway_jobs_submit(e->jobs, &erasure->job);
}

/* A gateway that stops goes on for as long as the deletes succeed. */
static int turn(struct gateway_task *task)
{
    struct memcached_eraser *e = (struct memcached_eraser *)task;
    struct erasure *erasure;

    while ((erasure = STAILQ_FIRST(&e->waiting)) != nullptr && e->running < RUNNING_MAX) {
        if (gateway_now_ms() < e->due_ms) return PAUSE_MS;
        STAILQ_REMOVE_HEAD(&e->waiting, link);
        if (e->is_draining && e->dropped != 0)
            free_erasure(e, erasure);
        else
            begin(e, erasure);
    }
    return erasure ? PAUSE_MS : -1;
}

void memcached_eraser_add(struct memcached_eraser *e, const struct gateway_key *key,
                          enum sherd_outcome failure)
{
    if (!may_pass(failure)) return;

    size_t size = sizeof(struct erasure) + key->key.size;
    struct erasure *erasure = e->bytes + size <= BYTES_MAX ? calloc(1, size) : nullptr;

    if (!erasure) {
        note_dropped(e);
        return;
    }
    erasure->key = (struct gateway_key){
        .key = {memcpy(erasure->name, key->key.data, key->key.size), key->key.size},
        .need = GATEWAY_NEED_META,
        .since_ms = key->since_ms != 0 ? key->since_ms : gateway_now_ms(),
    };
    erasure->job = (struct gateway_job){.keys = &erasure->key,
                                        .key_count = 1,
                                        .sender = &e->nobody,
                                        .run = memcached_eraser_run,
                                        .done = on_done};
    erasure->eraser = e;
    e->bytes += size;
    if (e->running < RUNNING_MAX)
        begin(e, erasure);
    else
        STAILQ_INSERT_TAIL(&e->waiting, erasure, link);
}

static bool drain(struct gateway_task *task)
{
    struct memcached_eraser *e = (struct memcached_eraser *)task;

    if (!e->is_draining) e->dropped = 0;
    e->is_draining = true;
    return e->bytes == 0;
}

struct memcached_eraser *memcached_eraser_new(struct gateway_thread *thread)
{
    struct memcached_eraser *e = calloc(1, sizeof(*e));

    if (!e) return nullptr;
    e->task = (struct gateway_task){.turn = turn, .drain = drain};
    e->jobs = thread->jobs;
    STAILQ_INIT(&e->waiting);
    e->nobody = (struct gateway_sender){.fd = -1, .has_left = true};
    gateway_loop_add_task(thread->loop, &e->task);
    return e;
}

void memcached_eraser_free(struct memcached_eraser *e)
{
    if (e) gateway_sender_fini(&e->nobody);
    free(e);
}
