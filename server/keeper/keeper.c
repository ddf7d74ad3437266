#include "server/keeper/keeper.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/base/sparse.h"
#include "client/net/frame.h"
#include "coord/membership/nodes.h"
#include "server/common/address.h"
#include "server/keeper/audit.h"
#include "server/keeper/listener.h"
#include "server/keeper/serve.h"
#include "server/keeper/stats.h"
#include "server/keeper/thread.h"

enum {
    BUSY_TICK_MS = 10, /* while a map is sealed, or an audit runs */
    TICK_MS = 100,
    SAVE_MS = 5000, /* between two records of the serials: etcd keeps every revision for a while */
};

struct sherd_keeper {
    struct sherd_keeper_config config;
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    pthread_t thread;
    bool is_running;
    _Atomic uint64_t heard_most_ms;
    void *socket, *stop_in, *stop_out; /* ROUTER; PAIR in the thread, PAIR of who stops it */
    struct sherd_unread *unread;
    struct sherd_address_follower follower;

    struct sherd_keeper_counters counters;
    struct sherd_keeper_authority authority;
    struct sherd_keeper_serials serials;
    struct sherd_keeper_peers peers;
    struct sherd_keeper_claims claims;
    struct sherd_keeper_refusals refusals;
    struct sherd_keeper_server server;
    struct sherd_auditor auditor;
    struct sherd_account_relay accounts;
    struct sherd_user_record users;
    uint64_t saved_ms; /* the serials */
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
        {.socket = k->socket,                        .events = ZMQ_POLLIN},
        {.socket = k->stop_in,                       .events = ZMQ_POLLIN},
        {.fd = sherd_account_relay_fd(&k->accounts), .events = ZMQ_POLLIN},
    };
    bool is_busy = sherd_membership_is_sealing(&k->authority.membership) || k->is_auditing;
    long wait_ms = is_busy ? BUSY_TICK_MS : TICK_MS;
    bool broken = zmq_poll(items, items[2].fd < 0 ? 2 : 3, wait_ms) < 0 && errno != EINTR;

    k->authority.now_ms = sherd_clock_now_us() / 1000;
    return !broken && !(items[1].revents & ZMQ_POLLIN);
}

static void note_majority(struct sherd_keeper *k)
{
    const struct sherd_membership *m = &k->authority.membership;
    unsigned heard = 0;

    for (uint16_t i = 0; i < m->map->node_count; i++)
        heard += sherd_member_is_alive(&m->members[i], k->authority.now_ms);
    if (2 * heard > sherd_map_count_nodes(m->map)) k->heard_most_ms = k->authority.now_ms;
}

static void save_records(struct sherd_keeper *k)
{
    uint64_t now_ms = k->authority.now_ms;

    sherd_user_record_turn(&k->users, now_ms);
    if (!k->serials.is_unsaved || now_ms < k->saved_ms + SAVE_MS) return;
    sherd_keeper_serials_save(&k->serials, k->config.office);
    k->saved_ms = now_ms;
}

static void *run(void *context)
{
    struct sherd_keeper *k = context;

    while (wait_for_work(k) && sherd_office_is_held(k->config.office)) {
        int rc = sherd_keeper_serve(&k->server);
        if (rc < 0) {
            log_error("keeper: its socket is broken: %s", zmq_strerror(-rc));
            sherd_office_give_up(k->config.office);
            break;
        }
        sherd_unread_close_stalled(k->unread);
        sherd_address_follow(&k->follower, k->authority.now_ms);
        note_majority(k);
        save_records(k);
        decide(k);
        audit(k);
        sherd_account_relay_turn(&k->accounts);
        if (sherd_bulletin_is_wanted(k->config.stats))
            sherd_bulletin_post(k->config.stats, sherd_keeper_stats(&k->server));
    }
    sherd_auditor_reset(&k->auditor);
    return NULL;
}

/* Start and stop */

static int open_sockets(struct sherd_keeper *k, void *zmq_context)
{
    char endpoint[64];
    uint64_t unique;
    int rc = sherd_keeper_listen(&k->config, &k->socket, k->endpoint);

    if (rc < 0) return rc;
    sherd_address_follower_init(&k->follower, k->socket, k->endpoint, k->config.conf);
    k->unread = sherd_unread_new(0); /* the least limit */
    if (!k->unread) return -ENOMEM;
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
    k->accounts.peers = &k->peers;
    k->accounts.config = (struct sherd_accountant_config){.access = k->config.access,
                                                          .zmq_context = k->config.zmq_context,
                                                          .keeper_endpoint = k->endpoint,
                                                          .node = (uint16_t)k->config.conf->self};
    k->server = (struct sherd_keeper_server){.socket = k->socket,
                                             .endpoint = k->endpoint,
                                             .guard.access = k->config.access,
                                             .users = &k->users,
                                             .authority = &k->authority,
                                             .peers = &k->peers,
                                             .claims = &k->claims,
                                             .refusals = &k->refusals,
                                             .serials = &k->serials,
                                             .accounts = &k->accounts,
                                             .counters = &k->counters};
}

static void keeper_free(struct sherd_keeper *k)
{
    sherd_account_relay_fini(&k->accounts);
    sherd_keeper_server_fini(&k->server);
    sherd_keeper_peers_fini(&k->peers);
    sherd_address_follower_fini(&k->follower);
    if (k->socket) zmq_close(k->socket);
    sherd_unread_free(k->unread);
    if (k->stop_in) zmq_close(k->stop_in);
    if (k->stop_out) zmq_close(k->stop_out);
    sherd_keeper_authority_close(&k->authority);
    free(k);
}

static int start_thread(struct sherd_keeper *k)
{
    int rc = sherd_keeper_thread_start(&k->thread, run, k);

    k->is_running = rc == 0;
    return rc;
}

static void stop_thread(struct sherd_keeper *k)
{
    zmq_msg_t empty;

    if (!k->is_running) return;
    zmq_msg_init(&empty);
    sherd_frame_send(&empty, k->stop_out, 0); /* not zmq_send, which a signal may interrupt */
    pthread_join(k->thread, NULL);
    sherd_frame_receive(&empty, k->stop_in);
    zmq_msg_close(&empty);
    k->is_running = false;
}

static int read_records(struct sherd_keeper *k, char problem[SHERD_KEEPER_PROBLEM_SIZE])
{
    struct sherd_office *office = k->config.office;
    int rc = sherd_keeper_authority_open(&k->authority, k->config.origin, problem);

    if (rc < 0) return rc;
    sherd_keeper_serials_load(&k->serials, office);
    rc = sherd_user_record_load(&k->users, k->config.access->users, office);
    if (rc < 0) snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE, "%s", office->error);
    return rc;
}

static int go_public(struct sherd_keeper *k, char problem[SHERD_KEEPER_PROBLEM_SIZE])
{
    struct sherd_lease *lease = k->config.office->lease;
    int rc = open_sockets(k, k->config.zmq_context);

    if (rc < 0) {
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE, "the keeper cannot listen: %s",
                 zmq_strerror(-rc));
        return rc;
    }
    rc = sherd_lease_announce(lease, k->endpoint);
    if (rc < 0) {
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE, "the keeper cannot announce itself: %.400s",
                 sherd_lease_error(lease));
        return rc;
    }
    connect_modules(k, k->config.sightings);
    k->heard_most_ms = sherd_clock_now_us() / 1000;
    rc = start_thread(k);
    if (rc < 0) snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE, "the keeper's thread cannot start");
    return rc;
}

int sherd_keeper_start(const struct sherd_keeper_config *config, struct sherd_keeper **out,
                       char problem[SHERD_KEEPER_PROBLEM_SIZE])
{
    struct sherd_keeper *k = sherd_sparse_alloc(sizeof(*k));

    if (!k) {
        snprintf(problem, SHERD_KEEPER_PROBLEM_SIZE, "no memory left");
        return -ENOMEM;
    }
    k->config = *config;
    k->auditor.zmq_context = config->zmq_context;
    k->auditor.keys = sherd_access_keys(config->access);
    k->authority.conf = config->conf;
    k->authority.office = config->office;
    k->authority.counters = &k->counters;

    int rc = read_records(k, problem);
    if (rc == 0) rc = go_public(k, problem);
    if (rc < 0) {
        keeper_free(k);
        return rc;
    }
    *out = k;
    return 0;
}

const char *sherd_keeper_endpoint(const struct sherd_keeper *k) { return k->endpoint; }

uint64_t sherd_keeper_heard_most_ms(const struct sherd_keeper *k) { return k->heard_most_ms; }

void sherd_keeper_reconfigure(struct sherd_keeper *k, const struct sherd_conf *conf)
{
    stop_thread(k);
    k->authority.conf = k->config.conf = conf;
    if (sherd_keeper_authority_apply_nodes(&k->authority)) sherd_keeper_peers_forget(&k->peers);
    if (start_thread(k) < 0) sherd_office_give_up(k->config.office);
}

void sherd_keeper_stop(struct sherd_keeper *k)
{
    if (!k) return;
    stop_thread(k);
    if (!k->config.office->is_lost) sherd_keeper_serials_save(&k->serials, k->config.office);
    keeper_free(k);
}
