#include "client/gateway/memcached/eraser.h"

#include <stdlib.h>
#include <string.h>

#include "client/base/log.h"

enum { ERASURES_MAX = 16384, PAUSE_MS = 20 };

struct erasure {
    struct gateway_job job;
    struct gateway_key key;
    struct memcached_eraser *eraser;
    SLIST_ENTRY(erasure) link;
    char name[];
};

struct memcached_eraser {
    struct gateway_task task;
    struct gateway_jobs *jobs;
    struct gateway_sender nobody; /* it has left, so its jobs spare newer values */
    SLIST_HEAD(, erasure) paused;
    uint64_t due_ms;
    size_t count, dropped;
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
                 "stopping, or has %d such keys to delete already",
                 ERASURES_MAX);
}

static void on_done(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct erasure *erasure = (struct erasure *)job;
    struct memcached_eraser *e = erasure->eraser;

    if (may_pass(outcome) && !e->is_draining) {
        if (SLIST_EMPTY(&e->paused)) e->due_ms = gateway_now_ms() + PAUSE_MS;
        SLIST_INSERT_HEAD(&e->paused, erasure, link);
        return;
    }
    if (may_pass(outcome)) note_dropped(e);
    if (--e->count == 0 && !e->is_draining) e->dropped = 0;
    free(erasure);
}

void memcached_eraser_add(struct memcached_eraser *e, const struct gateway_key *key,
                          enum sherd_outcome failure)
{
    if (!may_pass(failure)) return;

    struct erasure *erasure = e->count < ERASURES_MAX && !e->is_draining
                                  ? calloc(1, sizeof(*erasure) + key->key.size)
                                  : nullptr;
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
    e->count++;
    gateway_jobs_submit(e->jobs, &erasure->job);
}

static int turn(struct gateway_task *task)
{
    struct memcached_eraser *e = (struct memcached_eraser *)task;
    struct erasure *erasure;

    if (!SLIST_EMPTY(&e->paused) && gateway_now_ms() < e->due_ms) return PAUSE_MS;
    while ((erasure = SLIST_FIRST(&e->paused)) != nullptr) {
        SLIST_REMOVE_HEAD(&e->paused, link);
        gateway_jobs_submit(e->jobs, &erasure->job);
    }
    return -1;
}

static bool drain(struct gateway_task *task)
{
    struct memcached_eraser *e = (struct memcached_eraser *)task;

    e->is_draining = true;
    return e->count == 0;
}

struct memcached_eraser *memcached_eraser_new(struct gateway_thread *thread)
{
    struct memcached_eraser *e = calloc(1, sizeof(*e));

    if (!e) return nullptr;
    e->task = (struct gateway_task){.turn = turn, .drain = drain};
    e->jobs = thread->jobs;
    e->nobody = (struct gateway_sender){.fd = -1, .has_left = true};
    gateway_loop_add_task(thread->loop, &e->task);
    return e;
}

void memcached_eraser_free(struct memcached_eraser *e)
{
    if (e) gateway_sender_fini(&e->nobody);
    free(e);
}
