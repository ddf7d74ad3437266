#include "client/gateway/search/feed.h"

#include <bsd/string.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <sherd/where.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/gateway/search/index.h"
#include "client/gateway/search/query.h"
#include "client/gateway/search/text.h"
#include "client/metrics/text.h"

enum {
    BATCH_KEYS = 512,
    BATCH_BYTES = 8 << 20,
    BATCH_US = 100000,
    WAIT_MS = 100,
    TIMEOUT_MS = 1000, /* short, because the other keys wait behind one that cannot be read */
    RETRY_KEYS = 64,
    RETRY_US = 2000000,
    PAUSES = 10, /* of WAIT_MS, after a failure */
};

struct search_feed {
    struct sherd_options cluster;
    const struct search_settings *settings;
    char ns[SHERD_NS_NAME_SIZE], path[PATH_MAX];
    pthread_t thread;
    atomic_bool must_stop, must_rebuild, is_current;
    _Atomic int failure; /* SQLite's code, while the index cannot be written */
    _Atomic uint64_t keys, reads;
    pthread_rwlock_t lock; /* queries hold it, so that the files are not removed under them */
    struct search_index *index;

    /* The rest is the thread's own. */
    struct sherd_client *client;
    struct sherd_watch *watch;
    bool is_listed;    /* the watch has reported every key that exists */
    uint64_t retry_us; /* when unread keys are next fetched; 0: there are none */
    size_t count, bytes;
    struct sherd_op gets[BATCH_KEYS];
    char names[BATCH_KEYS][SHERD_KEY_MAX];
};

static void queue_get(void *context, struct sherd_bytes key)
{
    struct search_feed *f = context;

    f->gets[f->count] = (struct sherd_op){
        .kind = SHERD_OP_GET,
        .key = {memcpy(f->names[f->count], key.data, key.size), key.size},
        .skip_origin = true,
    };
    f->count++;
}

/* A value may be newer than the event that asked for it. The later events then change nothing. */
static bool fetch(struct search_feed *f)
{
    bool is_good = f->count == 0 || sherd_run_all(f->client, f->gets, f->count) == 0;

    for (struct sherd_op *get = f->gets; get < f->gets + f->count; get++) {
        enum sherd_outcome outcome = is_good ? get->outcome : SHERD_NO_MEMORY;

        if (outcome == SHERD_OK) {
            search_index_put(f->index, get->key, &get->result.version,
                             (struct sherd_bytes){get->result.data, get->result.size});
            f->reads++;
        } else if (outcome == SHERD_NOT_FOUND || outcome == SHERD_LOST ||
                   outcome == SHERD_TOO_BIG) {
            search_index_delete(f->index, get->key);
        } else {
            search_index_put(f->index, get->key, NULL, (struct sherd_bytes){0});
            f->retry_us = sherd_clock_now_us() + RETRY_US;
        }
        sherd_value_fini(&get->result);
    }
    f->count = f->bytes = 0;
    return is_good;
}

/* As long as these reads succeed, each batch is followed by more of them. */
static bool retry_unread(struct search_feed *f)
{
    if (f->retry_us == 0 || sherd_clock_now_us() < f->retry_us) return true;
    search_index_each_unread(f->index, RETRY_KEYS, queue_get, f);
    if (f->count < RETRY_KEYS) f->retry_us = 0;
    return fetch(f);
}

static bool is_in_share(const struct search_feed *f, struct sherd_bytes key)
{
    return f->settings->shares <= 1 ||
           sherd_partition_of(f->client, 0, key) % (int)f->settings->shares ==
               (int)f->settings->share;
}

/* A deletion need not wait for the queued reads, because they will see it too. Returns false at the
 * end of the watch. */
static bool apply(struct search_feed *f, const struct sherd_watch_event *event)
{
    if (event->kind == SHERD_WATCH_END) {
        if (event->cause == SHERD_WATCH_DROPPED) f->must_rebuild = true;
        return false;
    }
    if (event->kind == SHERD_WATCH_READY) {
        search_index_end_resync(f->index);
        f->is_listed = true;
    } else if (!is_in_share(f, event->key)) {
        return true;
    } else if (event->kind != SHERD_WATCH_SET || event->size > SEARCH_VALUE_BYTES_MAX) {
        search_index_delete(f->index, event->key);
    } else if (!search_index_has(f->index, event->key, event->version)) {
        queue_get(f, event->key);
        f->bytes += event->size;
    }
    return true;
}

/* Returns whether the watch goes on. */
static bool take_batch(struct search_feed *f)
{
    struct sherd_watch_event event;
    int rc = sherd_watch_next(f->watch, WAIT_MS, &event);
    uint64_t end_us = sherd_clock_now_us() + BATCH_US;

    while (rc == 1 && apply(f, &event)) {
        if (f->count == BATCH_KEYS || f->bytes >= BATCH_BYTES || sherd_clock_now_us() >= end_us)
            return true;
        rc = sherd_watch_next(f->watch, 0, &event);
    }
    return rc == 0;
}

/* Returns SQLite's code when the watch ends, the index fails, or the thread is to stop. */
static int follow(struct search_feed *f)
{
    bool goes_on = true;
    int rc = SQLITE_OK;

    f->is_listed = false;
    f->retry_us = f->count = f->bytes = 0;
    search_index_begin_resync(f->index);
    while (goes_on && rc == SQLITE_OK && !f->must_stop && !f->must_rebuild) {
        goes_on = take_batch(f) && fetch(f) && retry_unread(f);
        rc = search_index_commit(f->index);
        f->keys = search_index_keys(f->index);
        if (rc == SQLITE_OK && f->is_listed) f->failure = SQLITE_OK;
        f->is_current =
            rc == SQLITE_OK && f->is_listed && f->retry_us == 0 && sherd_watch_hears(f->watch);
    }
    f->is_current = false;
    return rc;
}

/* Each attempt has a new client, because the cluster may have been replaced. */
static int connect_and_follow(struct search_feed *f)
{
    enum sherd_outcome outcome = SHERD_OK;
    int rc = SQLITE_OK;

    if (sherd_open(&f->cluster, &f->client, NULL, 0) < 0) return rc;
    if (sherd_watch_begin(f->client, (struct sherd_bytes){0}, &f->watch, &outcome) == 0 && f->watch)
        rc = follow(f);
    sherd_watch_end(f->watch);
    sherd_close(f->client);
    return rc;
}

static void replace_index(struct search_feed *f, struct search_index *index)
{
    struct search_index *old = f->index;

    pthread_rwlock_wrlock(&f->lock);
    f->index = index;
    pthread_rwlock_unlock(&f->lock);
    search_index_close(old);
    f->keys = index ? search_index_keys(index) : 0;
}

static void attempt(struct search_feed *f)
{
    struct search_index *index = f->index;
    int rc = index ? SQLITE_OK : search_index_open(f->path, f->settings, &index);

    if (index != f->index) replace_index(f, index);
    if (rc == SQLITE_OK) rc = connect_and_follow(f);
    if (rc == SQLITE_OK && !f->must_rebuild) return;
    replace_index(f, NULL);
    if (f->must_rebuild || search_index_is_damaged(rc)) {
        log_info("discarding the search index of '%s': %s", f->ns,
                 rc == SQLITE_OK ? "it is damaged, or its namespace was dropped"
                                 : "it is damaged, or of another format or share");
        search_index_remove(f->path);
        f->must_rebuild = false;
    } else if (atomic_exchange(&f->failure, rc) != rc) {
        log_error("cannot write the search index %s: %s", f->path, sqlite3_errstr(rc));
    }
}

static void *run(void *argument)
{
    struct search_feed *f = argument;

    while (!f->must_stop) {
        attempt(f);
        for (int i = 0; i < PAUSES && !f->must_stop; i++)
            poll(NULL, 0, WAIT_MS);
    }
    return NULL;
}

struct search_feed *search_feed_start(const struct sherd_options *cluster,
                                      const struct search_settings *settings, const char *ns,
                                      const char *path)
{
    struct search_feed *f = calloc(1, sizeof(*f));

    if (!f) return NULL;
    strlcpy(f->ns, ns, sizeof(f->ns));
    strlcpy(f->path, path, sizeof(f->path));
    f->cluster = *cluster;
    f->cluster.ns = f->ns;
    f->cluster.timeout_ms = TIMEOUT_MS;
    f->settings = settings;
    f->lock = (pthread_rwlock_t)PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;
    if (pthread_create(&f->thread, NULL, run, f) == 0) return f;
    free(f);
    return NULL;
}

void search_feed_interrupt(struct search_feed *feed) { feed->must_stop = true; }

void search_feed_stop(struct search_feed *feed)
{
    search_feed_interrupt(feed);
    pthread_join(feed->thread, NULL);
    search_index_close(feed->index);
    pthread_rwlock_destroy(&feed->lock);
    free(feed);
}

const char *search_feed_name(const struct search_feed *feed) { return feed->ns; }

void search_feed_query(struct search_feed *feed, const struct search_query *query,
                       struct search_result *out)
{
    bool is_current = feed->is_current; /* first, so that it never vouches for an older snapshot */
    int failure = feed->failure;

    if (failure != SQLITE_OK) {
        *out = (struct search_result){.status = SEARCH_FAILED};
        snprintf(out->message, sizeof(out->message),
                 "The gateway cannot write its search index: %s.", sqlite3_errstr(failure));
        return;
    }
    pthread_rwlock_rdlock(&feed->lock);
    if (!search_query_file(feed->index ? feed->path : NULL, query, out)) feed->must_rebuild = true;
    out->is_building = !is_current || !feed->index || feed->must_rebuild;
    pthread_rwlock_unlock(&feed->lock);
}

void search_feed_report(struct search_feed *feed, struct sherd_metrics *out)
{
    const char *const *labels = SHERD_LABELS(feed->ns);
    struct stat file;

    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_SEARCH_KEYS, labels, feed->keys);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_SEARCH_READS, labels, feed->reads);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_SEARCH_CURRENT, labels, feed->is_current);
    if (stat(feed->path, &file) == 0)
        sherd_metrics_add(out, SHERD_METRIC_GATEWAY_SEARCH_BYTES, labels, (uint64_t)file.st_size);
}
