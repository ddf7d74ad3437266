#include "server/keeper/keeper.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/net/frame.h"
#include "server/keeper/audit.h"
#include "server/keeper/serve.h"
#include "server/keeper/stats.h"

enum {
    BUSY_TICK_MS = 10, /* while a map is sealed, or an audit runs */
    TICK_MS = 100,
};

enum { WAITING_MAX = 16 }; /* messages of a connection: heartbeats go on while a disk hangs */

/* Where only large packets are lost, a map is stuck while heartbeats still come, each of which
 * queues another copy. And TCP would try again up to two minutes after the network is whole. */
enum { STUCK_MAX_MS = 10000 };

struct sherd_keeper {
    struct sherd_access *access;
    pthread_t thread;
    void *socket, *stop_in, *stop_out; /* ROUTER; PAIR in the thread, PAIR of who stops it */
    struct sherd_unread *unread;

    struct sherd_keeper_counters counters;
    struct sherd_keeper_authority authority;
    struct sherd_keeper_serials serials;
    struct sherd_keeper_peers peers;
    struct sherd_keeper_claims claims;
    struct sherd_keeper_refusals refusals;
    struct sherd_keeper_server server;
    struct sherd_auditor auditor;
    struct sherd_bulletin stats;
    bool is_auditing, has_failed_audits;
};

/* The thread */

static void decide(struct sherd_keeper *k)
{
    while (sherd_keeper_authority_step(&k->authority))
        sherd_keeper_peers_push_all(&k->peers);
    sherd_keeper_peers_ask_if_due(&k->peers);
}

/* While no decision is taken, the audits that the machine wants may be those of an older map. */
static void audit(struct sherd_keeper *k)
{
    struct sherd_keeper_authority *a = &k->authority;
    struct sherd_bytes map = {a->bytes, a->size};
    bool had_failed = k->has_failed_audits;

    k->is_auditing =
        a->now_ms >= a->hold_ms && sherd_auditor_turn(&k->auditor, &a->membership, map, a->now_ms);
    k->has_failed_audits = sherd_membership_count_audits(&a->membership, SHERD_AUDIT_FAILED) > 0;
    if (k->has_failed_audits && !had_failed)
        log_warn("keeper: nodes that are out or cannot write keep their slots where values may be "
                 "lost without them; 'sherd status' says more");
}

/* The only place that waits, and that reads the monotonic clock, but for the auditor's engine. */
static bool wait_for_work(struct sherd_keeper *k)
{
    zmq_pollitem_t items[] = {
        {.socket = k->socket,  .events = ZMQ_POLLIN},
        {.socket = k->stop_in, .events = ZMQ_POLLIN},
    };
    bool is_busy = sherd_membership_is_sealing(&k->authority.membership) || k->is_auditing;
    long wait_ms = is_busy ? BUSY_TICK_MS : TICK_MS;
    bool broken = zmq_poll(items, 2, wait_ms) < 0 && errno != EINTR;

    k->authority.now_ms = sherd_clock_now_us() / 1000;
    return !broken && !(items[1].revents & ZMQ_POLLIN);
}

static void *run(void *context)
{
    struct sherd_keeper *k = context;

    while (wait_for_work(k)) {
        int rc = sherd_keeper_serve(&k->server);
        if (rc < 0) {
            log_error("keeper: its socket is broken, maps change no more: %s", zmq_strerror(-rc));
            break;
        }
        sherd_unread_close_stalled(k->unread);
        decide(k);
        audit(k);
        if (sherd_bulletin_is_wanted(&k->stats))
            sherd_bulletin_post(&k->stats,
                                sherd_keeper_stats(&k->authority, &k->refusals, &k->serials,
                                                   &k->counters, k->access));
    }
    sherd_auditor_reset(&k->auditor);
    return NULL;
}

/* Start and stop */

static int open_sockets(struct sherd_keeper *k, void *zmq_context)
{
    char endpoint[64];
    uint64_t unique;
    int rc = sherd_router_bind(zmq_context, k->authority.conf->keeper, k->access->credential,
                               WAITING_MAX, STUCK_MAX_MS, &k->socket);

    if (rc < 0) return rc;
    k->unread = sherd_unread_new(0); /* the least limit */
    if (!k->unread) {
        log_error("keeper: no memory left");
        return -ENOMEM;
    }
    /* An address would not do: ZeroMQ gives a name back only some time after its socket is closed,
     * when another keeper may stand where this one stood. */
    arc4random_buf(&unique, sizeof(unique));
    snprintf(endpoint, sizeof(endpoint), "inproc://keeper-stop-%016llx",
             (unsigned long long)unique);
    k->stop_in = zmq_socket(zmq_context, ZMQ_PAIR);
    k->stop_out = zmq_socket(zmq_context, ZMQ_PAIR);
    if (!k->stop_in || !k->stop_out || zmq_bind(k->stop_in, endpoint) < 0 ||
        zmq_connect(k->stop_out, endpoint) < 0) {
        rc = -errno;
        log_error("keeper: %s: %s", endpoint, zmq_strerror(-rc));
    }
    return rc;
}

static void connect_modules(struct sherd_keeper *k, struct sherd_sightings *sightings)
{
    k->peers = (struct sherd_keeper_peers){.socket = k->socket,
                                           .unread = k->unread,
                                           .authority = &k->authority,
                                           .counters = &k->counters};
    k->claims = (struct sherd_keeper_claims){
        .authority = &k->authority, .peers = &k->peers, .sightings = sightings};
    k->refusals.authority = &k->authority;
    k->server = (struct sherd_keeper_server){.socket = k->socket,
                                             .guard.access = k->access,
                                             .authority = &k->authority,
                                             .peers = &k->peers,
                                             .claims = &k->claims,
                                             .refusals = &k->refusals,
                                             .serials = &k->serials,
                                             .counters = &k->counters};
}

static void keeper_free(struct sherd_keeper *k)
{
    sherd_keeper_server_fini(&k->server);
    sherd_keeper_peers_fini(&k->peers);
    if (k->socket) zmq_close(k->socket);
    sherd_unread_free(k->unread);
    if (k->stop_in) zmq_close(k->stop_in);
    if (k->stop_out) zmq_close(k->stop_out);
    sherd_keeper_serials_close(&k->serials);
    sherd_keeper_authority_close(&k->authority);
    free(sherd_bulletin_take(&k->stats));
    free(k);
}

/* Signals are for the main thread. */
static int start_thread(struct sherd_keeper *k)
{
    sigset_t all, before;
    int rc;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    rc = pthread_create(&k->thread, NULL, run, k);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc != 0) log_error("keeper: no thread: %s", strerror(rc));
    return -rc;
}

int sherd_keeper_start(const struct sherd_conf *conf, struct sherd_access *access, bool init,
                       void *zmq_context, struct sherd_sightings *sightings,
                       struct sherd_keeper **out)
{
    struct sherd_keeper *k = NULL;
    int rc = 0;

    if (conf->keeper[0] == '\0' || conf->keeper_dir[0] == '\0') {
        log_error("keeper: `keeper` or `keeper_dir` is not configured");
        return -EINVAL;
    }
    k = calloc(1, sizeof(*k));
    if (!k) {
        log_error("keeper: no memory left");
        return -ENOMEM;
    }
    k->access = access;
    k->auditor.zmq_context = zmq_context;
    k->auditor.keys = sherd_access_keys(access);
    k->serials.fd = -1;
    rc = sherd_keeper_authority_open(&k->authority, conf, init, &k->counters);
    if (rc == 0) sherd_keeper_serials_open(&k->serials, conf->keeper_dir);
    if (rc == 0) rc = open_sockets(k, zmq_context);
    if (rc == 0) connect_modules(k, sightings);
    if (rc == 0) rc = start_thread(k);
    if (rc < 0) {
        keeper_free(k);
        return rc;
    }
    *out = k;
    return 0;
}

struct sherd_bulletin *sherd_keeper_bulletin(struct sherd_keeper *k)
{
    return k ? &k->stats : NULL;
}

void sherd_keeper_stop(struct sherd_keeper *k)
{
    zmq_msg_t empty;

    if (!k) return;
    zmq_msg_init(&empty);
    sherd_frame_send(&empty, k->stop_out, 0); /* not zmq_send, which a signal may interrupt */
    pthread_join(k->thread, NULL);
    keeper_free(k);
}
