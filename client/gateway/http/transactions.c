#include "client/gateway/http/transactions.h"

#include <bsd/stdlib.h>
#include <bsd/sys/queue.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "client/gateway/core/item.h"
#include "client/gateway/core/loop.h"
#include "client/gateway/web/syntax.h"

struct transaction {
    char id[HTTP_TRANSACTION_ID_SIZE];
    struct gateway_login owner;
    uint32_t idle_ms;
    uint64_t expires_ms;
    struct http_plan plan;
    size_t key_count, bytes;
    TAILQ_ENTRY(transaction) link;
};

struct http_transactions {
    pthread_mutex_t lock;
    struct gateway_counters *counters;
    TAILQ_HEAD(transaction_list, transaction) open; /* in the order of their expiry */
    size_t count;
};

struct http_transactions *http_transactions_new(struct gateway_counters *counters)
{
    struct http_transactions *all = calloc(1, sizeof(*all));

    if (!all) return NULL;
    pthread_mutex_init(&all->lock, NULL);
    all->counters = counters;
    TAILQ_INIT(&all->open);
    return all;
}

void http_transactions_free(struct http_transactions *all)
{
    if (!all) return;
    http_transactions_expire(all, UINT64_MAX);
    pthread_mutex_destroy(&all->lock);
    free(all);
}

static void drop(struct http_transactions *all, struct transaction *t)
{
    TAILQ_REMOVE(&all->open, t, link);
    all->count--;
    gateway_count(&all->counters->buffered_bytes, -(int64_t)t->bytes);
    http_plan_fini(&t->plan);
    free(t);
}

uint64_t http_transactions_expire(struct http_transactions *all, uint64_t now_ms)
{
    struct transaction *t, *next;

    pthread_mutex_lock(&all->lock);
    for (t = TAILQ_FIRST(&all->open); t && t->expires_ms <= now_ms; t = next) {
        next = TAILQ_NEXT(t, link);
        drop(all, t);
    }

    uint64_t due_ms = t ? t->expires_ms : UINT64_MAX;
    pthread_mutex_unlock(&all->lock);
    return due_ms;
}

/* Only a change of the setting puts it anywhere but at the end. */
static void insert(struct http_transactions *all, struct transaction *t)
{
    struct transaction *before = TAILQ_LAST(&all->open, transaction_list);

    t->expires_ms = gateway_now_ms() + t->idle_ms;
    while (before && before->expires_ms > t->expires_ms)
        before = TAILQ_PREV(before, transaction_list, link);
    if (before)
        TAILQ_INSERT_AFTER(&all->open, before, t, link);
    else
        TAILQ_INSERT_HEAD(&all->open, t, link);
}

static void renew(struct http_transactions *all, struct transaction *t)
{
    TAILQ_REMOVE(&all->open, t, link);
    insert(all, t);
}

bool http_transactions_start(struct http_transactions *all, uint32_t idle_ms,
                             const struct gateway_login *owner, char id[HTTP_TRANSACTION_ID_SIZE])
{
    struct transaction *t = calloc(1, sizeof(*t));

    if (!t) return false;
    (void)snprintf(t->id, sizeof(t->id), "%08x%08x%08x%08x", arc4random(), arc4random(),
                   arc4random(), arc4random());
    memcpy(id, t->id, sizeof(t->id));
    t->owner = *owner;
    t->idle_ms = idle_ms;
    pthread_mutex_lock(&all->lock);

    bool fits = all->count < HTTP_TRANSACTIONS_MAX;
    if (fits) {
        insert(all, t);
        all->count++;
    }
    pthread_mutex_unlock(&all->lock);
    if (!fits) free(t);
    return fits;
}

static bool fail_as_unknown(struct http_problem *problem)
{
    return http_problem_set(problem, SHERD_NOT_FOUND,
                            "no such transaction is open in this gateway; one is rolled back when "
                            "it has been idle for transaction_timeout");
}

static struct transaction *find(struct http_transactions *all, struct sherd_bytes id,
                                struct http_problem *problem)
{
    struct transaction *t;

    TAILQ_FOREACH(t, &all->open, link)
    if (http_text_is(id, t->id)) return t;
    fail_as_unknown(problem);
    return NULL;
}

bool http_transactions_use(struct http_transactions *all, struct sherd_bytes id,
                           const struct gateway_login *login, struct http_problem *problem)
{
    pthread_mutex_lock(&all->lock);

    struct transaction *t = find(all, id, problem);
    bool is_owner = t && gateway_now_ms() < t->expires_ms &&
                    t->owner.changed_ms == login->changed_ms &&
                    strcmp(t->owner.name, login->name) == 0;
    if (is_owner) renew(all, t);
    pthread_mutex_unlock(&all->lock);
    return is_owner || fail_as_unknown(problem);
}

static struct http_step *find_step(const struct transaction *t, enum http_step_kind kind,
                                   const struct gateway_buffer *key)
{
    for (size_t i = 0; i < t->plan.count; i++) {
        struct http_step *step = &t->plan.steps[i];

        if (step->kind == kind && http_bytes_equal(http_view(&step->key), http_view(key)))
            return step;
    }
    return NULL;
}

static size_t bytes_of(const struct http_step *step)
{
    return step ? step->key.size + step->value.size + step->attributes.size : 0;
}

static bool add(struct http_transactions *all, struct transaction *t, struct http_step *step,
                struct http_problem *problem)
{
    struct http_step *check = find_step(t, HTTP_STEP_CHECK, &step->key);
    struct http_step *put = find_step(t, HTTP_STEP_PUT, &step->key);
    struct http_step *place = step->kind == HTTP_STEP_PUT ? put : check;
    size_t key_count = t->key_count + (!check && !put);
    size_t bytes = t->bytes - bytes_of(place) + bytes_of(step);

    if (check && step->kind == HTTP_STEP_CHECK)
        return (check->must_exist == step->must_exist &&
                (!step->must_exist || gateway_version_equal(check->version, step->version))) ||
               http_problem_set(problem, SHERD_CONFLICT,
                                "the key has changed since the transaction first read it");
    if (key_count > SHERD_TXN_KEYS_MAX || bytes > SHERD_TXN_BYTES_MAX)
        return http_problem_set(problem, SHERD_TOO_BIG,
                                "the limits for a transaction are %d keys and %d MiB",
                                SHERD_TXN_KEYS_MAX, SHERD_TXN_BYTES_MAX >> 20);
    if (!place && (place = http_plan_add(&t->plan, step->kind)) == NULL)
        return http_problem_set(problem, SHERD_NO_MEMORY, "no memory is left");
    http_step_fini(place);
    *place = *step;
    *step = (struct http_step){0};
    gateway_count(&all->counters->buffered_bytes, (int64_t)bytes - (int64_t)t->bytes);
    t->key_count = key_count;
    t->bytes = bytes;
    return true;
}

bool http_transactions_add(struct http_transactions *all, struct sherd_bytes id,
                           struct http_step *step, struct http_problem *problem)
{
    pthread_mutex_lock(&all->lock);

    struct transaction *t = find(all, id, problem);
    bool is_added = t && add(all, t, step, problem);
    pthread_mutex_unlock(&all->lock);
    return is_added;
}

bool http_transactions_read(struct http_transactions *all, struct sherd_bytes id,
                            struct http_step *step, bool *is_written, struct http_problem *problem)
{
    pthread_mutex_lock(&all->lock);

    const struct transaction *t = find(all, id, problem);
    const struct http_step *put = t ? find_step(t, HTTP_STEP_PUT, &step->key) : NULL;
    if (put) gateway_buffer_add(&step->value, put->value.data, put->value.size);
    pthread_mutex_unlock(&all->lock);
    *is_written = put != NULL;
    if (step->value.has_failed)
        return http_problem_set(problem, SHERD_NO_MEMORY, "no memory is left");
    return t != NULL;
}

bool http_transactions_take(struct http_transactions *all, struct sherd_bytes id,
                            struct http_plan *out, struct http_problem *problem)
{
    pthread_mutex_lock(&all->lock);

    struct transaction *t = find(all, id, problem);
    bool is_found = t != NULL;
    if (is_found) {
        *out = t->plan;
        t->plan = (struct http_plan){0};
        drop(all, t);
    }
    pthread_mutex_unlock(&all->lock);
    return is_found;
}
