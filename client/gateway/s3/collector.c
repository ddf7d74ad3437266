#include "client/gateway/s3/collector.h"

#include <poll.h>
#include <pthread.h>
#include <sherd/list.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/s3/api/upload_expiry.h"
#include "client/gateway/s3/collection.h"
#include "client/gateway/s3/store/keys.h"

enum {
    COLLECTIONS = 16, /* under way at once */
    PAGE = 512,
    PAUSE_MS = 5000,
    POLL_MS = 100,
    EXPIRY_MS_MAX = 3600 * 1000, /* between two looks at the uploads */
    ERROR_SIZE = 256,
};

struct s3_collector {
    struct sherd_client *client;
    uint64_t upload_idle_ms;
    pthread_t thread;
    atomic_bool must_stop;
    int stop_fd; /* it becomes readable then */

    struct sherd_ns namespaces[SHERD_NS_MAX];
    struct s3_collection *collections[COLLECTIONS];
    bool is_listing;
    enum sherd_outcome outcome; /* of the listing */
};

static struct s3_collection *wait_for_collection(struct s3_collector *c)
{
    while (!c->must_stop) {
        for (size_t i = 0; i < COLLECTIONS; i++)
            if (!s3_collection_is_busy(c->collections[i])) return c->collections[i];
        sherd_poll(c->client, POLL_MS);
    }
    return NULL;
}

static void wait_for_all(struct s3_collector *c)
{
    for (size_t i = 0; i < COLLECTIONS; i++) {
        while (s3_collection_is_busy(c->collections[i])) {
            for (size_t j = 0; c->must_stop && j < COLLECTIONS; j++)
                s3_collection_cancel(c->collections[j]);
            sherd_poll(c->client, POLL_MS);
        }
    }
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct s3_collector *c = context;

    c->is_listing = false;
    c->outcome = outcome;
}

/* A lost partition hides some claims, and the others are still worth settling. */
static bool list_page(struct s3_collector *c, struct sherd_lister *lister,
                      struct sherd_list_page *page)
{
    if (sherd_list_submit(lister, PAGE, page, on_page, c) < 0) return false;
    c->is_listing = true;
    while (c->is_listing && !c->must_stop)
        sherd_poll(c->client, POLL_MS);
    return !c->is_listing && (c->outcome == SHERD_OK || c->outcome == SHERD_LOST);
}

static void collect(struct s3_collector *c, uint32_t ns)
{
    static const char kind = S3_RECORD_CLAIM;
    struct sherd_list_options options = {.ns = ns};
    struct sherd_list_page page = {.has_more = true};
    struct sherd_lister *lister = NULL;

    options.prefix = (struct sherd_bytes){&kind, 1};
    if (sherd_list_begin(c->client, &options, &lister) < 0) return;
    while (page.has_more && !c->must_stop && list_page(c, lister, &page)) {
        for (size_t i = 0; i < page.count; i++) {
            struct s3_collection *collection = wait_for_collection(c);

            if (collection) s3_collection_begin(collection, ns, page.items[i].key);
        }
    }
    sherd_list_end(lister);
    wait_for_all(c);
}

/* Returns false if the cluster did not answer. */
static bool run_round(struct s3_collector *c, bool expires_uploads)
{
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0;
    bool is_complete =
        sherd_ns_list(c->client, c->namespaces, &count, &outcome) == 0 && outcome == SHERD_OK;

    for (size_t i = 0; i < count && !c->must_stop; i++) {
        const struct sherd_ns *ns = &c->namespaces[i];
        uint32_t number = 0;

        if (ns->engine != SHERD_NS_EC || ns->kind != SHERD_NS_STORE ||
            ns->order != SHERD_NS_BY_BYTES ||
            sherd_ns_find(c->client, ns->name, &number, &outcome) < 0 || outcome != SHERD_OK)
            continue;
        number |= SHERD_NS_RESERVED;
        if (expires_uploads) s3_uploads_expire(c->client, number, c->upload_idle_ms, &c->must_stop);
        collect(c, number);
    }
    return is_complete;
}

static void *run(void *argument)
{
    struct s3_collector *c = argument;
    struct pollfd stop = {.fd = c->stop_fd, .events = POLLIN};
    uint64_t expiry_due_ms = 0;

    while (poll(&stop, 1, PAUSE_MS) <= 0) {
        bool expires_uploads = gateway_now_ms() >= expiry_due_ms;

        if (run_round(c, expires_uploads) && expires_uploads)
            expiry_due_ms = gateway_now_ms() + MIN(c->upload_idle_ms / 2, EXPIRY_MS_MAX);
        sherd_poll(c->client, 0); /* it sends the commits of the last writes */
    }
    return NULL;
}

static void free_collector(struct s3_collector *c)
{
    for (size_t i = 0; i < COLLECTIONS; i++)
        s3_collection_free(c->collections[i]);
    sherd_close(c->client);
    if (c->stop_fd >= 0) close(c->stop_fd);
    free(c);
}

static bool start(struct s3_collector *c)
{
    for (size_t i = 0; i < COLLECTIONS; i++) {
        c->collections[i] = s3_collection_new(c->client);
        if (!c->collections[i]) return false;
    }
    return c->stop_fd >= 0 && pthread_create(&c->thread, NULL, run, c) == 0;
}

struct s3_collector *s3_collector_start(const struct gateway *gateway)
{
    struct s3_collector *c = calloc(1, sizeof(*c));
    char error[ERROR_SIZE] = "";

    if (c) {
        c->upload_idle_ms = gateway->s3_upload_idle_ms;
        c->stop_fd = eventfd(0, EFD_CLOEXEC);
        if (sherd_open(&gateway->cluster, &c->client, error, sizeof(error)) == 0 && start(c))
            return c;
        free_collector(c);
    }
    log_error("cannot start S3's collector: %s", *error != '\0' ? error : "too few resources");
    return NULL;
}

void s3_collector_stop(struct s3_collector *collector)
{
    if (!collector) return;
    collector->must_stop = true;
    eventfd_write(collector->stop_fd, 1);
    pthread_join(collector->thread, NULL);
    free_collector(collector);
}
