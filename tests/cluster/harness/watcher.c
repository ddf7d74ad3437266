#include "tests/cluster/harness/watcher.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/report.h"

enum { KEY_SIZE = 40, READY_MS = 30000, SAME_MS = 30000, TOLD_MS = 10000, POLL_MS = 50 };

struct told {
    char key[KEY_SIZE];
    struct sherd_version version;
    uint64_t number; /* in the order of all */
    enum sherd_watch_kind kind;
    bool found;
};

struct watcher {
    struct sherd_client *client;
    const char *prefix;
    pthread_t thread;
    atomic_bool stop, is_ready;
    pthread_mutex_t lock;
    struct told *told;
    size_t count, room, sorted;
    uint64_t changes, found;
};

static int compare_versions(struct sherd_version a, struct sherd_version b)
{
    if (a.epoch != b.epoch) return a.epoch < b.epoch ? -1 : 1;
    if (a.clock != b.clock) return a.clock < b.clock ? -1 : 1;
    return (a.client > b.client) - (a.client < b.client);
}

/* ---- Following ---- */

static void note(struct watcher *w, const struct sherd_watch_event *e)
{
    struct told t = {.version = e->version, .kind = e->kind, .found = e->found};

    if (e->key.size >= KEY_SIZE) abort();
    memcpy(t.key, e->key.data, e->key.size);
    pthread_mutex_lock(&w->lock);
    if (w->count == w->room) {
        w->room = w->room ? 2 * w->room : 1024;
        w->told = realloc(w->told, w->room * sizeof(*w->told));
        if (!w->told) abort();
    }
    t.number = w->count;
    w->told[w->count++] = t;
    w->changes += w->is_ready;
    w->found += w->is_ready && e->found;
    pthread_mutex_unlock(&w->lock);
}

static void *follow(void *context)
{
    struct watcher *w = context;
    enum sherd_outcome outcome = SHERD_NO_CLUSTER;
    struct sherd_watch *watch = NULL;
    struct sherd_watch_event e;
    int rc = sherd_watch_begin(w->client, (struct sherd_bytes){w->prefix, strlen(w->prefix)},
                               &watch, &outcome);

    if (rc < 0 || outcome != SHERD_OK) abort();
    while (!w->stop) {
        rc = sherd_watch_next(watch, POLL_MS, &e);
        if (rc < 0) abort();
        if (rc == 1 && e.kind == SHERD_WATCH_READY)
            w->is_ready = true;
        else if (rc == 1)
            note(w, &e);
    }
    sherd_watch_end(watch);
    return NULL;
}

static bool is_ready(void *context)
{
    const struct watcher *w = context;

    return w->is_ready;
}

struct watcher *watcher_begin(struct sherd_client *client, const char *prefix)
{
    struct watcher *w = calloc(1, sizeof(*w));

    if (!w) abort();
    w->client = client;
    w->prefix = prefix;
    pthread_mutex_init(&w->lock, NULL);
    if (pthread_create(&w->thread, NULL, follow, w) != 0) abort();
    if (!test_wait(is_ready, w, READY_MS * test_patience()))
        test_fail("who watches does not get to know what there is");
    return w;
}

void watcher_end(struct watcher *w)
{
    w->stop = true;
    pthread_join(w->thread, NULL);
    sherd_close(w->client);
    free(w->told);
    free(w);
}

void watcher_count(struct watcher *w, uint64_t *changes, uint64_t *found)
{
    pthread_mutex_lock(&w->lock);
    *changes = w->changes;
    *found = w->found;
    pthread_mutex_unlock(&w->lock);
}

/* ---- Judging ---- */

static int compare(const void *a, const void *b)
{
    const struct told *x = a, *y = b;
    int order = strcmp(x->key, y->key);

    return order != 0 ? order : (x->number > y->number) - (x->number < y->number);
}

/* By key, and as told; the lock is held. */
static void sort(struct watcher *w)
{
    if (w->sorted == w->count) return;
    qsort(w->told, w->count, sizeof(*w->told), compare);
    w->sorted = w->count;
}

static bool is_last(const struct watcher *w, size_t i)
{
    return i + 1 == w->count || strcmp(w->told[i].key, w->told[i + 1].key) != 0;
}

/* A deletion that is found after its tombstone was collected has no version. */
static bool lacks_version(const struct told *t)
{
    return t->found && t->kind == SHERD_WATCH_DELETE && t->version.clock == 0;
}

static void check_order(const struct watcher *w)
{
    for (size_t i = 1; i < w->count; i++) {
        const struct told *a = &w->told[i - 1], *b = &w->told[i];
        int order = compare_versions(a->version, b->version);
        if (strcmp(a->key, b->key) != 0 || order < 0) continue;
        if (lacks_version(b)) continue;
        if (order == 0 && b->kind == SHERD_WATCH_EXPIRE) continue;
        test_fail("%s: version %llx was told after %llx", a->key,
                  (unsigned long long)b->version.clock, (unsigned long long)a->version.clock);
    }
}

static bool count_key(void *context, struct sherd_bytes key, uint64_t size)
{
    (void)key, (void)size;
    ++*(uint64_t *)context;
    return true;
}

struct comparison {
    struct watcher *watcher;
    struct sherd_client *reader;
    char why[160];
};

static bool is_as_told(struct comparison *c, const struct told *t)
{
    struct sherd_op op = {
        .kind = SHERD_OP_LOOK, .key = {t->key, strlen(t->key)}
    };
    bool exists = t->kind == SHERD_WATCH_SET;

    if (sherd_run(c->reader, &op) < 0) abort();
    if (op.outcome == (exists ? SHERD_OK : SHERD_NOT_FOUND) &&
        (!exists || compare_versions(op.result.version, t->version) == 0))
        return true;
    snprintf(c->why, sizeof(c->why), "%s was told as %s %llx, and is %s %llx", t->key,
             exists ? "set" : "gone", (unsigned long long)t->version.clock,
             sherd_outcome_name(op.outcome), (unsigned long long)op.result.version.clock);
    return false;
}

static bool is_same(void *context)
{
    struct comparison *c = context;
    struct watcher *w = c->watcher;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    uint64_t told = 0, there = 0;
    bool same = true;

    if (sherd_scan(c->reader, (struct sherd_bytes){w->prefix, strlen(w->prefix)},
                   (struct sherd_bytes){"", 0}, count_key, &there, &outcome) < 0 ||
        outcome != SHERD_OK)
        return false;
    pthread_mutex_lock(&w->lock);
    sort(w);
    for (size_t i = 0; i < w->count && same; i++) {
        if (!is_last(w, i)) continue;
        told += w->told[i].kind == SHERD_WATCH_SET;
        same = is_as_told(c, &w->told[i]);
    }
    if (same && told != there)
        snprintf(c->why, sizeof(c->why), "%llu keys were told, and there are %llu",
                 (unsigned long long)told, (unsigned long long)there);
    pthread_mutex_unlock(&w->lock);
    return same && told == there;
}

void watcher_expect_same(struct watcher *w, struct sherd_client *reader)
{
    struct comparison c = {.watcher = w, .reader = reader};

    if (!test_wait(is_same, &c, SAME_MS * test_patience())) test_fail("who watches: %s", c.why);
    pthread_mutex_lock(&w->lock);
    check_order(w);
    pthread_mutex_unlock(&w->lock);
}

/* `next`: what was told in its place. */
__attribute__((noreturn)) static void fail_missed(const struct watcher *w, size_t next,
                                                  const char *key, struct sherd_version version)
{
    for (size_t i = next > 2 ? next - 2 : 0; i < next + 3 && i < w->count; i++)
        test_say("%s %d%s %x-%llx-%llx", w->told[i].key, w->told[i].kind,
                 w->told[i].found ? ", found" : "", w->told[i].version.epoch,
                 (unsigned long long)w->told[i].version.clock,
                 (unsigned long long)w->told[i].version.client);
    test_fail("who watches was not told of %s, version %x-%llx-%llx", key, version.epoch,
              (unsigned long long)version.clock, (unsigned long long)version.client);
}

struct question {
    struct watcher *watcher;
    const char *key;
    struct sherd_version version;
    size_t at; /* the first of this version or above */
};

/* For a key with an event that lacks a version, which a binary search cannot pass. */
static bool is_told_across_gap(const struct watcher *w, const struct question *q)
{
    bool has_gap = false;

    for (const struct told *t = w->told; t < w->told + w->count; t++) {
        if (strcmp(t->key, q->key) != 0) continue;

        int order = compare_versions(t->version, q->version);
        if (order >= 0) return order == 0 || t->found || has_gap;
        has_gap = lacks_version(t);
    }
    return has_gap;
}

static bool is_told(void *context)
{
    struct question *q = context;
    struct watcher *w = q->watcher;
    size_t low = 0, high;
    bool told;

    pthread_mutex_lock(&w->lock);
    sort(w);
    high = w->count;
    while (low < high) {
        size_t at = (low + high) / 2;
        int order = strcmp(w->told[at].key, q->key);
        if (order == 0) order = compare_versions(w->told[at].version, q->version);
        if (order < 0)
            low = at + 1;
        else
            high = at;
    }
    q->at = low;
    told = low < w->count && strcmp(w->told[low].key, q->key) == 0 &&
           (w->told[low].found || compare_versions(w->told[low].version, q->version) == 0);
    told = told || is_told_across_gap(w, q);
    pthread_mutex_unlock(&w->lock);
    return told;
}

void watcher_expect_told(struct watcher *w, const char *key, struct sherd_version version)
{
    struct question q = {.watcher = w, .key = key, .version = version};

    /* A value that came and went may not have been told yet: nobody can see the difference. */
    if (!test_wait(is_told, &q, TOLD_MS * test_patience())) fail_missed(w, q.at, key, version);
}
