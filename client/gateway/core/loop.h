/* loop.h - the event loop of one gateway thread, with that thread's client of the cluster.
 *
 * Everything that is registered with a loop runs in its thread, and nothing there may block. Within
 * the `done` of a sherd operation, no call that polls or waits is allowed. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_LOOP_H
#define SHERD_CLIENT_GATEWAY_CORE_LOOP_H

#include <bsd/sys/queue.h>
#include <sherd/near.h>

#include "client/base/conf.h"
#include "client/gateway/core/limits.h"
#include "client/gateway/core/meter.h"
#include "client/gateway/search/settings.h"

/* What the threads of a gateway share. Only the counters change after the start. */
struct gateway {
    struct sherd_options cluster;   /* for a thread that needs a client of its own */
    struct sherd_near_options near; /* of each thread; without `bytes` there is no near cache */
    const char *ns;                 /* the namespace of Redis, memcached and /cache */
    unsigned threads, connections_max;
    unsigned helpers;    /* threads that move large objects, and as many that hash them */
    uint64_t started_ms; /* by gateway_now_ms() */
    struct sherd_conf_gateway settings;
    struct gateway_users *users;   /* NULL: clients need not sign in */
    struct gateway_users *roster;  /* the same, but also set if only S3 needs users */
    const char *s3_domain;         /* BUCKET.DOMAIN names a bucket; it may be NULL */
    uint64_t s3_upload_idle_ms;    /* a multipart upload is aborted after so long a pause */
    struct gateway_tls *tls;       /* NULL: connections are not encrypted */
    struct gateway_tokens *tokens; /* NULL: no token is accepted */
    struct gateway_meters *meters; /* NULL: no metrics are served */
    struct search *search;         /* NULL: it serves no HTTP */
    struct gateway_bulk *bulk;     /* NULL: it serves no S3 */
    struct s3_hashers *hashers;    /* likewise */
    struct search_settings search_settings;
    bool is_exposed;               /* it may listen beyond loopback */
    const char *admin_credential;  /* for an administrator's changes; it may be NULL */
    char *local_dir, *local_sherd; /* of a local cluster, whose nodes it controls; or NULL */
    struct gateway_counters counters;
};

struct gateway_loop;

/* A descriptor to wait for. `events` are those of epoll, level-triggered. */
struct gateway_watcher {
    int fd;
    uint32_t events; /* the loop's; zero it before the first use */
    void (*on_events)(struct gateway_watcher *w, uint32_t events);
};

/* A part of the gateway that has work in each turn of the loop. */
struct gateway_task {
    /* Called before the loop sleeps. Returns the milliseconds after which it must be called again,
     * or -1. */
    int (*turn)(struct gateway_task *task);
    /* Called in each turn after SIGTERM, and may be NULL. It begins no new request, and returns
     * whether all requests in flight are finished. */
    bool (*drain)(struct gateway_task *task);
    bool is_last; /* it runs after the others, which may have given it work */
    TAILQ_ENTRY(gateway_task) link;
};

/* Work that another thread does for a loop. That loop is not drained while it is out. */
struct gateway_errand {
    /* In the thread of another loop, if it is posted there. It leads to gateway_errand_return(). */
    void (*run)(struct gateway_errand *errand, struct sherd_client *client);
    void (*done)(struct gateway_errand *errand); /* in the thread of `home` */
    void *context;

    struct gateway_loop *home;
    STAILQ_ENTRY(gateway_errand) link;
};

/* The first is called in the thread of `home`, and the other two in any. */
void gateway_errand_leave(struct gateway_errand *errand, struct gateway_loop *home);
void gateway_loop_post(struct gateway_loop *loop, struct gateway_errand *errand);
void gateway_errand_return(struct gateway_errand *errand);

/* Opens the client too. Returns 0, or a negative errno with a line in `error`. */
int gateway_loop_new(struct gateway *gateway, struct gateway_loop **out, char *error,
                     size_t error_size);
/* The same for a loop that serves no client, and so has neither metrics nor a near cache. */
int gateway_loop_new_helper(struct gateway *gateway, struct gateway_loop **out, char *error,
                            size_t error_size);
void gateway_loop_free(struct gateway_loop *loop);

/* Runs until gateway_loop_stop() was called, and then until all tasks are drained or
 * GATEWAY_DRAIN_MS have passed. Returns whether they were drained. */
bool gateway_loop_run(struct gateway_loop *loop);

/* Any thread may call these two. Waking makes the loop run its tasks once more. */
void gateway_loop_stop(struct gateway_loop *loop);
void gateway_loop_wake(struct gateway_loop *loop);

/* Sets the events to wait for; 0 ends the watching, after which no event is reported any more, not
 * even one of this turn. Returns 0 or a negative errno. */
int gateway_loop_watch(struct gateway_loop *loop, struct gateway_watcher *w, uint32_t events);

void gateway_loop_add_task(struct gateway_loop *loop, struct gateway_task *task);

struct gateway *gateway_loop_gateway(const struct gateway_loop *loop);
struct sherd_client *gateway_loop_client(const struct gateway_loop *loop);

/* Counts a request that is answered now, if the gateway serves metrics. `began_us` is what
 * gateway_loop_stamp_us() returned when it was read. */
void gateway_loop_count(struct gateway_loop *loop, struct gateway_labels labels,
                        enum sherd_outcome outcome, uint64_t began_us);
uint64_t gateway_loop_stamp_us(const struct gateway_loop *loop);

/* The monotonic clock. Expiry goes by sherd_now_ms() instead. */
uint64_t gateway_now_ms(void);

/* For so long after a look at a socket, its client counts as still connected. */
constexpr uint64_t GATEWAY_FRESH_MS = 5;

/* The processor time that this thread has used. */
uint64_t gateway_thread_time_us(void);

#endif
