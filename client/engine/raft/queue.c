#include "client/engine/raft/queue.h"

#include <stdlib.h>
#include <string.h>

#include "client/engine/operations/waiting.h"

enum { EXPIRE_US = 20000 };

struct sherd_raft_entry {
    struct sherd_raft_queue *queue;
    struct sherd_op *op;
    struct sherd_raft_entries *list;   /* one of the queue's four */
    struct sherd_raft_entries *bucket; /* NULL for a read */
    TAILQ_ENTRY(sherd_raft_entry) link, bucket_link;
    struct sherd_task task; /* last: the rest of the task follows, and then its key */
};

static void move_to(struct sherd_raft_entry *e, struct sherd_raft_entries *list)
{
    struct sherd_raft_queue *q = e->queue;

    if (e->list) TAILQ_REMOVE(e->list, e, link);
    q->running_count -= e->list == &q->running;
    e->list = list;
    q->running_count += list == &q->running;
    if (list) TAILQ_INSERT_TAIL(list, e, link);
}

static bool have_same_key(const struct sherd_raft_entry *a, const struct sherd_raft_entry *b)
{
    return a->task.key.size == b->task.key.size &&
           memcmp(a->task.key.data, b->task.key.data, a->task.key.size) == 0;
}

static bool follows_a_write(struct sherd_raft_entry *e)
{
    struct sherd_raft_entry *at = e;

    while ((at = TAILQ_PREV(at, sherd_raft_entries, bucket_link)) != NULL)
        if (have_same_key(at, e)) return true;
    return false;
}

static void release_follower(struct sherd_raft_entry *e)
{
    struct sherd_raft_entry *at = TAILQ_NEXT(e, bucket_link);

    while (at && !have_same_key(at, e))
        at = TAILQ_NEXT(at, bucket_link);
    if (at && at->list == &e->queue->blocked) move_to(at, &e->queue->ready);
}

static void discard(struct sherd_raft_entry *e)
{
    if (e->bucket && !follows_a_write(e)) release_follower(e);
    if (e->bucket) TAILQ_REMOVE(e->bucket, e, bucket_link);
    move_to(e, NULL);
    e->queue->kind->fini(&e->task);
    free(e);
}

static void end(struct sherd_raft_entry *e, enum sherd_outcome outcome)
{
    struct sherd_results *results = e->queue->results;
    struct sherd_op_yield yield = e->task.yield;
    struct sherd_op *op = e->op;

    if (e->task.results) {
        struct sherd_op made = *e->task.results;

        e->task.results->result = (struct sherd_value){0};
        discard(e);
        sherd_results_adopt(results, op, &made, outcome);
        return;
    }
    if (outcome == SHERD_OK) e->task.yield.value = (struct sherd_value){0};
    discard(e);
    if (outcome == SHERD_OK)
        sherd_results_succeed(results, op, &yield);
    else
        sherd_results_end(results, op, outcome);
}

static void watch_deadlines(struct sherd_raft_queue *q)
{
    if (TAILQ_EMPTY(&q->ready) && TAILQ_EMPTY(&q->blocked))
        sherd_alarms_cancel(q->relay->alarms, &q->expiry);
    else if (!q->expiry.is_set)
        sherd_alarms_set(q->relay->alarms, &q->expiry, q->relay->peers->now_us + EXPIRE_US);
}

/* A task that ends as it starts leads back here, which must not nest. */
static void start_ready(struct sherd_raft_queue *q)
{
    if (q->is_starting) return;
    q->is_starting = true;
    while (!TAILQ_EMPTY(&q->ready) && q->running_count < q->kind->running_max) {
        struct sherd_raft_entry *e = TAILQ_FIRST(&q->ready);

        move_to(e, &q->running);
        q->kind->start(&e->task);
    }
    q->is_starting = false;
    watch_deadlines(q);
}

static void on_task_done(struct sherd_task *task, enum sherd_outcome outcome)
{
    struct sherd_raft_entry *e = (void *)((char *)task - offsetof(struct sherd_raft_entry, task));
    struct sherd_raft_queue *q = e->queue;

    end(e, outcome);
    start_ready(q);
}

static void collect_late(struct sherd_raft_queue *q, struct sherd_raft_entries *list)
{
    struct sherd_raft_entry *e, *next;

    TAILQ_FOREACH_SAFE(e, list, link, next)
    {
        if (e->task.deadline_us <= q->relay->peers->now_us) move_to(e, &q->late);
    }
}

/* A caller's `done` may take any other entry away, so none is called during a walk of a list. */
static void on_expiry(void *context)
{
    struct sherd_raft_queue *q = context;

    collect_late(q, &q->blocked);
    collect_late(q, &q->ready);
    while (!TAILQ_EMPTY(&q->late)) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): end() unlinks what it frees */
        end(TAILQ_FIRST(&q->late), SHERD_TIMEOUT);
    }
    start_ready(q);
}

void sherd_raft_queue_init(struct sherd_raft_queue *q, struct sherd_relay *relay,
                           struct sherd_results *results)
{
    *q = (struct sherd_raft_queue){
        .relay = relay,
        .results = results,
        .kind = &sherd_raft_task_kind,
        .expiry = {.ring = on_expiry, .context = q}
    };
    TAILQ_INIT(&q->blocked);
    TAILQ_INIT(&q->ready);
    TAILQ_INIT(&q->running);
    TAILQ_INIT(&q->late);
    for (size_t i = 0; i < SHERD_RAFT_BUCKETS; i++)
        TAILQ_INIT(&q->writes[i]);
}

void sherd_raft_queue_fini(struct sherd_raft_queue *q)
{
    struct sherd_raft_entries *lists[] = {&q->blocked, &q->ready, &q->running};
    struct sherd_raft_entry *e, *next;

    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        TAILQ_FOREACH_SAFE(e, lists[i], link, next)
        {
            q->kind->fini(&e->task);
            free(e);
        }
    }
}

static struct sherd_raft_entry *new_entry(struct sherd_raft_queue *q, struct sherd_op *op,
                                          const struct sherd_namespace *ns)
{
    uint8_t key[SHERD_KEY_BYTES_MAX];
    size_t key_size = sherd_key_in(ns->id, op->key, key);
    size_t key_offset = offsetof(struct sherd_raft_entry, task) + q->kind->size;
    struct sherd_raft_entry *e = calloc(1, key_offset + key_size);

    if (!e) return NULL;
    e->queue = q;
    e->op = op;
    e->task = (struct sherd_task){
        .context = q->context,
        .relay = q->relay,
        .op = op,
        .key = {memcpy((char *)e + key_offset, key, key_size), key_size},
        .deadline_us = sherd_waiting_deadline_us(op),
        .ttl_ms = sherd_map_default_ttl_ms(q->relay->current->map, ns),
        .value_bytes_max = sherd_maps_value_max(ns),
        .done = on_task_done,
    };
    return e;
}

void sherd_raft_queue_add(struct sherd_raft_queue *q, struct sherd_op *op,
                          const struct sherd_namespace *ns)
{
    bool is_supported = !q->kind->supports || q->kind->supports(op);
    struct sherd_raft_entry *e = is_supported ? new_entry(q, op, ns) : NULL;

    if (!e) {
        sherd_results_end(q->results, op, is_supported ? SHERD_NO_MEMORY : SHERD_UNSUPPORTED);
        return;
    }
    op->internal = e;
    if (sherd_plan_of(op->kind).is_write) {
        uint64_t hash = sherd_maps_hash_key(q->relay->current->map, e->task.key);

        e->bucket = &q->writes[hash % SHERD_RAFT_BUCKETS];
        TAILQ_INSERT_TAIL(e->bucket, e, bucket_link);
    }
    move_to(e, e->bucket && follows_a_write(e) ? &q->blocked : &q->ready);
    start_ready(q);
}

static struct sherd_raft_entry *find(struct sherd_raft_queue *q, const struct sherd_op *op)
{
    struct sherd_raft_entries *lists[] = {&q->running, &q->ready, &q->blocked, &q->late};
    struct sherd_raft_entry *e;

    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        TAILQ_FOREACH(e, lists[i], link)
        {
            if (e->op == op) return e;
        }
    }
    return nullptr;
}

/* What this makes ready is started by the alarm, because nobody is called back outside a poll. */
void sherd_raft_queue_forget(struct sherd_raft_queue *q, const struct sherd_op *op)
{
    struct sherd_raft_entry *e = find(q, op);

    if (!e) return;
    discard(e);
    watch_deadlines(q);
}

void sherd_raft_queue_withdraw(struct sherd_raft_queue *q, const struct sherd_op *op)
{
    struct sherd_raft_entry *e = find(q, op);

    if (!e) return;
    /* A call that is under way has its own deadline, and is still answered. */
    e->task.deadline_us = e->task.exchange.deadline_us = q->relay->peers->now_us;
    if (e->list == &q->running && q->kind->withdraw) q->kind->withdraw(&e->task);
}
