#include "client/gateway/core/meter.h"

#include <assert.h>
#include <bsd/string.h>
#include <ctype.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "client/metrics/histogram.h"

enum { CHAINS = 251, OUTCOME_NAME_SIZE = 32 };

/* Only its counts change once it is published. */
struct series {
    struct series *next_in_chain, *older;
    size_t number; /* of series in its meter, with this one */
    const char *protocol, *kind;
    char ns[SHERD_NS_NAME_SIZE];
    _Atomic uint64_t outcomes[SHERD_OUTCOME_COUNT];
    struct sherd_histogram latency;
};

struct gateway_meter {
    _Atomic uint64_t busy_since_ms;
    struct series *_Atomic newest;
    struct series *chains[CHAINS]; /* by the address of the kind; only for the owning thread */
};

struct gateway_meters {
    unsigned count, taken;
    struct gateway_meter meters[];
};

struct gateway_meters *gateway_meters_new(unsigned threads)
{
    struct gateway_meters *all = calloc(1, sizeof(*all) + threads * sizeof(*all->meters));

    if (all) all->count = threads;
    return all;
}

void gateway_meters_free(struct gateway_meters *all)
{
    for (unsigned i = 0; all && i < all->count; i++) {
        for (struct series *s = all->meters[i].newest, *older; s; s = older) {
            older = s->older;
            free(s);
        }
    }
    free(all);
}

struct gateway_meter *gateway_meters_take(struct gateway_meters *all)
{
    assert(all->taken < all->count);
    return &all->meters[all->taken++];
}

/* Counting */

static struct series **chain_of(struct gateway_meter *meter, const char *kind)
{
    return &meter->chains[(uintptr_t)kind % CHAINS];
}

static struct series *find(struct gateway_meter *meter, struct gateway_labels labels)
{
    struct series *s = *chain_of(meter, labels.kind);

    while (s && (s->kind != labels.kind || s->protocol != labels.protocol ||
                 strncmp(s->ns, labels.ns, sizeof(s->ns) - 1) != 0))
        s = s->next_in_chain;
    return s;
}

static size_t count_series(const struct series *newest) { return newest ? newest->number : 0; }

static struct series *add_series(struct gateway_meter *meter, struct gateway_labels labels)
{
    struct series **chain = chain_of(meter, labels.kind), *s = calloc(1, sizeof(*s));

    if (!s) return NULL;
    s->protocol = labels.protocol;
    s->kind = labels.kind;
    strlcpy(s->ns, labels.ns, sizeof(s->ns));
    s->next_in_chain = *chain;
    s->older = meter->newest;
    s->number = count_series(s->older) + 1;
    *chain = s;
    meter->newest = s;
    return s;
}

void gateway_meter_count(struct gateway_meter *meter, struct gateway_labels labels,
                         enum sherd_outcome outcome, uint64_t latency_us)
{
    struct series *s = find(meter, labels);

    if (!s && count_series(meter->newest) >= GATEWAY_SERIES_MAX) {
        labels.ns = "";
        s = find(meter, labels);
    }
    if (!s) s = add_series(meter, labels);
    if (!s) return;
    atomic_fetch_add_explicit(&s->outcomes[outcome], 1, memory_order_relaxed);
    sherd_histogram_add(&s->latency, latency_us);
}

void gateway_meter_set_busy(struct gateway_meter *meter, uint64_t since_ms)
{
    atomic_store_explicit(&meter->busy_since_ms, since_ms, memory_order_relaxed);
}

/* Reading */

bool gateway_meters_are_stuck(const struct gateway_meters *all, uint64_t before_ms)
{
    for (unsigned i = 0; i < all->count; i++) {
        uint64_t since_ms = all->meters[i].busy_since_ms;

        if (since_ms != 0 && since_ms < before_ms) return true;
    }
    return false;
}

static int compare(const void *left, const void *right)
{
    const struct series *a = *(const struct series *const *)left;
    const struct series *b = *(const struct series *const *)right;
    int order = strcmp(a->protocol, b->protocol);

    if (order == 0) order = strcmp(a->kind, b->kind);
    return order != 0 ? order : strcmp(a->ns, b->ns);
}

/* The series of all threads, sorted. NULL: no memory. */
static const struct series **list_series(const struct gateway_meters *all, size_t *count)
{
    const size_t size = sizeof(struct series *);
    const struct series **list = NULL;

    *count = 0;
    for (unsigned i = 0; i < all->count; i++) {
        const struct series *s = all->meters[i].newest;
        const struct series **longer = reallocarray(list, *count + count_series(s) + 1, size);

        if (!longer) {
            free(list);
            return NULL;
        }
        for (list = longer; s; s = s->older)
            list[(*count)++] = s;
    }
    if (list) qsort(list, *count, size, compare);
    return list;
}

static void name_outcome(enum sherd_outcome outcome, char out[OUTCOME_NAME_SIZE])
{
    strlcpy(out, sherd_outcome_name(outcome), OUTCOME_NAME_SIZE);
    for (char *c = out; *c != '\0'; c++)
        *c = (char)(tolower)((unsigned char)*c); /* the function, not the macro */
}

/* All these series have the same labels. */
static void report_sum(const struct series **list, size_t count, struct sherd_metrics *out)
{
    const struct series *s = list[0];
    struct sherd_histogram latency = {0};

    for (size_t i = 0; i < count; i++)
        sherd_histogram_merge(&latency, &list[i]->latency);
    sherd_metrics_add_histogram(out, SHERD_METRIC_GATEWAY_REQUEST_DURATION,
                                SHERD_LABELS(s->protocol, s->kind, s->ns), &latency);
    for (enum sherd_outcome outcome = SHERD_OK; outcome < SHERD_OUTCOME_COUNT; outcome++) {
        char name[OUTCOME_NAME_SIZE];
        uint64_t sum = 0;

        for (size_t i = 0; i < count; i++)
            sum += list[i]->outcomes[outcome];
        if (sum == 0) continue;
        name_outcome(outcome, name);
        sherd_metrics_add(out, SHERD_METRIC_GATEWAY_REQUESTS,
                          SHERD_LABELS(s->protocol, s->kind, name, s->ns), sum);
    }
}

void gateway_meters_report(const struct gateway_meters *all, struct sherd_metrics *out)
{
    size_t count = 0;
    const struct series **list = list_series(all, &count);

    if (!list) {
        out->has_failed = true;
        return;
    }
    for (size_t first = 0, end = 1; end <= count; end++) {
        if (end < count && compare(&list[first], &list[end]) == 0) continue;
        report_sum(list + first, end - first, out);
        first = end;
    }
    free(list);
}
