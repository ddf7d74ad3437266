/* search.c - a thread that gives each namespace with the rule `search` a feed, and ends the rest.
 */
#include "client/gateway/search/search.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/search/feed.h"
#include "client/gateway/search/folder.h"

enum { PAUSE_MS = 250, TIMEOUT_MS = 1000 };

struct search {
    struct sherd_options cluster;
    const struct search_settings *settings;
    pthread_t thread;
    int stop_fd;           /* it becomes readable when the thread is to end */
    _Atomic int failure;   /* the negative errno for which a feed could not be started */
    pthread_rwlock_t lock; /* for the feeds, which only the thread changes */
    struct search_feed *feeds[SHERD_NS_MAX];
    size_t feed_count;

    /* The rest is the thread's own. */
    struct search_folder folder;
    bool is_pruned;
    struct sherd_client *client;
    struct sherd_ns namespaces[SHERD_NS_MAX];
    size_t ns_count;
};

static struct search_feed *find_feed(const struct search *s, const char *ns)
{
    for (size_t i = 0; i < s->feed_count; i++)
        if (strcmp(search_feed_name(s->feeds[i]), ns) == 0) return s->feeds[i];
    return NULL;
}

static bool is_wanted(void *context, const char *ns)
{
    const struct search *s = context;

    for (size_t i = 0; i < s->ns_count; i++)
        if (strcmp(s->namespaces[i].name, ns) == 0) return s->namespaces[i].search;
    return false;
}

static void end_unwanted(struct search *s)
{
    for (size_t i = s->feed_count; i-- > 0;) {
        struct search_feed *feed = s->feeds[i];

        if (is_wanted(s, search_feed_name(feed))) continue;
        pthread_rwlock_wrlock(&s->lock);
        s->feeds[i] = s->feeds[--s->feed_count];
        pthread_rwlock_unlock(&s->lock);
        search_feed_stop(feed);
        s->is_pruned = false;
    }
    if (!s->is_pruned) search_folder_prune(&s->folder, is_wanted, s);
    s->is_pruned = true;
}

/* A temporary folder is made only now, so a gateway that never searches needs no writable disk. */
static int start_feed(struct search *s, const char *ns)
{
    char path[PATH_MAX];
    int rc = *s->folder.path != '\0' ? 0 : search_folder_open(&s->folder, NULL);

    if (rc < 0) return rc;
    search_folder_path_of(&s->folder, ns, path);

    struct search_feed *feed = search_feed_start(&s->cluster, s->settings, ns, path);
    if (!feed) return -ENOMEM;
    pthread_rwlock_wrlock(&s->lock);
    s->feeds[s->feed_count++] = feed;
    pthread_rwlock_unlock(&s->lock);
    log_info("indexing '%s' for search in %s", ns, path);
    return 0;
}

static void start_wanted(struct search *s)
{
    int rc = 0;

    for (const struct sherd_ns *ns = s->namespaces; ns < s->namespaces + s->ns_count; ns++)
        if (rc == 0 && ns->search && !find_feed(s, ns->name)) rc = start_feed(s, ns->name);
    if (atomic_exchange(&s->failure, rc) != rc && rc < 0)
        log_error("cannot start a search index: %s; see --search-dir", strerror(-rc));
}

/* After a failure it takes a new client, because the cluster may have been replaced. */
static bool list_namespaces(struct search *s)
{
    enum sherd_outcome outcome = SHERD_OK;

    if (!s->client && sherd_open(&s->cluster, &s->client, NULL, 0) < 0) return false;
    if (sherd_ns_list(s->client, s->namespaces, &s->ns_count, &outcome) == 0 && outcome == SHERD_OK)
        return true;
    sherd_close(s->client);
    s->client = NULL;
    return false;
}

static void *run(void *argument)
{
    struct search *s = argument;
    struct pollfd stop = {.fd = s->stop_fd, .events = POLLIN};

    do {
        if (!list_namespaces(s)) continue;
        end_unwanted(s);
        start_wanted(s);
    } while (poll(&stop, 1, PAUSE_MS) <= 0);
    for (size_t i = 0; i < s->feed_count; i++)
        search_feed_interrupt(s->feeds[i]);
    return NULL;
}

static void free_search(struct search *s)
{
    for (size_t i = 0; i < s->feed_count; i++)
        search_feed_stop(s->feeds[i]);
    sherd_close(s->client);
    search_folder_close(&s->folder);
    if (s->stop_fd >= 0) close(s->stop_fd);
    pthread_rwlock_destroy(&s->lock);
    free(s);
}

static bool open_folder(struct search *s)
{
    const char *dir = s->settings->dir;
    int rc = dir ? search_folder_open(&s->folder, dir) : 0;

    if (rc < 0)
        log_error("cannot keep search indexes in %s: %s", dir,
                  rc == -EWOULDBLOCK ? "another gateway uses it" : strerror(-rc));
    return rc == 0;
}

struct search *search_start(const struct sherd_options *cluster,
                            const struct search_settings *settings)
{
    struct search *s = calloc(1, sizeof(*s));

    if (!s) {
        log_error("there is no memory for search");
        return NULL;
    }
    s->cluster = *cluster;
    s->cluster.ns = NULL; /* the gateway's own namespace need not exist */
    s->cluster.timeout_ms = TIMEOUT_MS;
    s->settings = settings;
    s->lock = (pthread_rwlock_t)PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;
    s->stop_fd = eventfd(0, EFD_CLOEXEC);
    search_folder_sweep();
    if (open_folder(s)) {
        if (s->stop_fd >= 0 && pthread_create(&s->thread, NULL, run, s) == 0) return s;
        log_error("cannot start search: too few resources");
    }
    free_search(s);
    return NULL;
}

void search_stop(struct search *search)
{
    if (!search) return;
    eventfd_write(search->stop_fd, 1);
    pthread_join(search->thread, NULL);
    free_search(search);
}

void search_run(struct search *search, const struct search_query *query, struct search_result *out)
{
    pthread_rwlock_rdlock(&search->lock);

    struct search_feed *feed = find_feed(search, query->ns);
    if (feed) search_feed_query(feed, query, out);
    pthread_rwlock_unlock(&search->lock);
    if (feed) return;

    bool has_failed = search->failure < 0;
    *out = (struct search_result){.status = has_failed ? SEARCH_FAILED : SEARCH_OFF};
    snprintf(out->message, sizeof(out->message), "%s",
             has_failed ? "The gateway cannot start a search index. Its log says why."
                        : "Search is off for this namespace.");
}

void search_report(struct search *search, struct sherd_metrics *out)
{
    pthread_rwlock_rdlock(&search->lock);
    for (size_t i = 0; i < search->feed_count; i++)
        search_feed_report(search->feeds[i], out);
    pthread_rwlock_unlock(&search->lock);
}
