#include "server/lifecycle.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#include "client/base/host.h"
#include "client/base/log.h"
#include "client/daemon/cgroup.h"
#include "client/daemon/notify.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "server/access/zap.h"
#include "server/files.h"
#include "server/keeper/election/candidate.h"
#include "server/monitor/monitor.h"
#include "server/node/state_dir.h"
#include "server/recovery/background.h"
#include "server/recovery/user_exchange.h"
#include "server/service/service.h"
#include "server/starting.h"

/* Three to each node, of the background and of the keeper's auditor; and some being closed. */
enum { SOCKETS_MAX = 8 * SHERD_NODES_MAX };

/* What lasts while the threads are started anew, after the node's store was replaced. */
struct run {
    struct sherd_lifecycle *node;
    struct sherd_monitor *monitor; /* NULL without metrics_port */
    struct sherd_candidate *candidate;
};

static int open_service(const struct sherd_conf *conf, struct sherd_access *access,
                        void *zmq_context, struct sherd_progress *progress,
                        struct sherd_signals *signals, struct sherd_service **out)
{
    struct sherd_starting starting;
    uint64_t incarnation;
    int rc = sherd_starting_begin(&starting, conf, sherd_access_keys(access), &signals->keeper,
                                  zmq_context, "opening the store");

    if (rc < 0) return rc;
    arc4random_buf(&incarnation, sizeof(incarnation));
    incarnation = sherd_newcomer_incarnation(incarnation, strcmp(conf->store, "lmdb") == 0);
    rc = sherd_service_open(conf, access, zmq_context, incarnation, progress, signals, out);
    sherd_starting_end(&starting);
    return rc;
}

/* The candidate only watches meanwhile, to find the keeper that is to wait for this node. */
static void save_image(struct run *r, void *zmq_context, struct sherd_progress *progress,
                       struct sherd_signals *signals, struct sherd_service *service)
{
    struct sherd_candidate *candidate = r->candidate;
    struct sherd_starting starting;
    int rc = sherd_candidate_start(candidate, zmq_context, progress, signals);

    if (rc == 0)
        rc = sherd_starting_begin(&starting, r->node->conf, sherd_access_keys(&r->node->access),
                                  &signals->keeper, zmq_context, "saving the memory");
    sherd_service_save_image(service);
    if (rc == 0) sherd_starting_end(&starting);
    sherd_candidate_stop(candidate);
}

static void announce(const struct sherd_lifecycle *node)
{
    const struct sherd_conf *conf = node->conf;
    char status[2 * SHERD_ENDPOINT_BYTES_MAX];

    snprintf(status, sizeof(status), "node %d serves %s", conf->self,
             conf->nodes[conf->self].endpoint);
    log_info("%s", status);
    sherd_notify_ready(status);
    if (node->on_ready) node->on_ready(node->context);
}

/* Runs the node's threads until it is stopped; 0 or negative errno. */
static int run_threads(struct run *r, bool is_replaced, void *zmq_context)
{
    const struct sherd_conf *conf = r->node->conf;
    struct sherd_access *access = &r->node->access;
    struct sherd_candidate *candidate = r->candidate;
    struct sherd_progress progress = {0};
    struct sherd_signals signals = {.takes_new_incarnation = is_replaced};
    struct sherd_service_life life;
    struct sherd_service *service = NULL;
    struct sherd_background *background = NULL;
    int rc = sherd_candidate_start(candidate, zmq_context, &progress, &signals);

    if (rc == 0) rc = open_service(conf, access, zmq_context, &progress, &signals, &service);
    if (rc == 0) {
        sherd_service_life(service, &life);
        rc = sherd_background_start(conf, access, zmq_context, &life, &progress, &signals,
                                    &background);
        if (rc < 0) log_error("background: %s", zmq_strerror(-rc));
    }
    if (rc == 0) {
        sherd_candidate_stand(candidate, life.map.size ? sherd_map_peek_cluster(life.map) : 0);
        sherd_monitor_attach(r->monitor, &progress, &signals, sherd_candidate_bulletin(candidate));
        announce(r->node);
        rc = sherd_service_run(service, r->node->stop);
        if (rc != -EREMCHG) sherd_notify_stopping();
        sherd_monitor_detach(r->monitor);
    }
    sherd_candidate_stop(candidate);
    sherd_background_stop(background);
    if (rc == 0 && !atomic_load(&signals.is_removed) && sherd_service_has_image(service))
        save_image(r, zmq_context, &progress, &signals, service);
    sherd_service_close(service);
    return rc;
}

/* The context ends with the threads, so that the endpoints are free for another run. */
static int run(struct run *r, bool is_replaced)
{
    struct sherd_access *access = &r->node->access;
    struct sherd_zap *zap = NULL;
    void *zmq_context;
    int rc = sherd_host_new_context(sherd_cgroup_cores(), &zmq_context);

    if (rc < 0) {
        log_error("%s",
                  rc == -EAGAIN ? "too few threads can be started (ulimit -u, -v)" : strerror(-rc));
        return rc;
    }
    zmq_ctx_set(zmq_context, ZMQ_MAX_SOCKETS, SOCKETS_MAX);
    if (access->credential) rc = sherd_zap_start(zmq_context, access->users, &zap);
    if (rc == 0) rc = run_threads(r, is_replaced, zmq_context);
    zmq_ctx_term(zmq_context);
    sherd_zap_join(zap);
    return rc;
}

static bool fetch_users(void *context) { return sherd_candidate_fetch_users(context); }

int sherd_lifecycle_run(struct sherd_lifecycle *node)
{
    const struct sherd_conf *conf = node->conf;
    struct sherd_access *access = &node->access;
    struct run r = {.node = node};
    int rc = 0;

    sherd_files_check(conf); /* a node without etcd or an origin still serves its shards */
    if (strcmp(conf->store, "lmdb") == 0) {
        sherd_notify_starting("checking state_dir");
        rc = sherd_state_dir_check(conf, access->credential, node->init, node->stop);
    }
    if (rc == -ECANCELED) return 0;
    if (rc == 0) rc = sherd_users_open(conf, access->credential, &access->users);
    if (rc < 0) return rc;
    if (access->credential)
        sherd_notify_starting("waiting for the keeper or a node to send the users");
    rc = sherd_monitor_open(conf, node->version, &r.monitor);
    if (rc == 0) rc = sherd_candidate_open(conf, access, node->init, &r.candidate);
    if (rc == 0)
        rc = sherd_user_exchange_catch_up(conf, access, node->stop, fetch_users, r.candidate);
    if (rc == 0 && !*node->stop) rc = run(&r, false);
    while (rc == -EREMCHG)
        rc = run(&r, true);
    sherd_candidate_close(r.candidate);
    sherd_monitor_close(r.monitor);
    sherd_users_close(access->users);
    if (rc == 0) log_info("stopped"); /* a failure has been logged, and is to stay in sight */
    return rc;
}
