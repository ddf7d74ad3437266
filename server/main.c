/* main.c - sherd-server: threads, signals and exit codes. */
#include <bsd/stdlib.h>
#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include "client/base/conf.h"
#include "client/base/host.h"
#include "client/base/log.h"
#include "client/base/standard.h"
#include "client/daemon/notify.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "server/accept.h"
#include "server/access/zap.h"
#include "server/keeper/election/candidate.h"
#include "server/monitor/monitor.h"
#include "server/node/state_dir.h"
#include "server/options.h"
#include "server/recovery/background.h"
#include "server/recovery/user_exchange.h"
#include "server/security.h"
#include "server/service/service.h"
#include "server/settings/reload.h"
#include "server/starting.h"

/* Three to each node, of the background and of the keeper's auditor; and some being closed. */
enum { SOCKETS_MAX = 8 * SHERD_NODES_MAX };

static atomic_bool stop; /* lock-free: a signal handler may set it */

static struct sherd_monitor *monitor; /* NULL without metrics_port */
static struct sherd_candidate *candidate;

static void on_signal(int signal_number)
{
    (void)signal_number;
    stop = true;
}

static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal};

    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    signal(SIGHUP, SIG_IGN); /* until server/settings/reload.h catches it */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* a file that may not grow is a fault of the store like others */
}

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
static void save_image(const struct sherd_conf *conf, struct sherd_access *access,
                       void *zmq_context, struct sherd_progress *progress,
                       struct sherd_signals *signals, struct sherd_service *service)
{
    struct sherd_starting starting;
    int rc = sherd_candidate_start(candidate, zmq_context, progress, signals);

    if (rc == 0)
        rc = sherd_starting_begin(&starting, conf, sherd_access_keys(access), &signals->keeper,
                                  zmq_context, "saving the memory");
    sherd_service_save_image(service);
    if (rc == 0) sherd_starting_end(&starting);
    sherd_candidate_stop(candidate);
}

static void announce(const struct sherd_conf *conf)
{
    char status[2 * SHERD_ENDPOINT_BYTES_MAX];

    snprintf(status, sizeof(status), "node %d serves %s", conf->self,
             conf->nodes[conf->self].endpoint);
    log_info("%s", status);
    sherd_notify_ready(status);
}

/* Runs the node's threads until a signal; 0 or negative errno. */
static int run_threads(const struct sherd_conf *conf, struct sherd_access *access, bool is_replaced,
                       void *zmq_context)
{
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
        sherd_monitor_attach(monitor, &progress, &signals, sherd_candidate_bulletin(candidate));
        announce(conf);
        rc = sherd_service_run(service, &stop);
        if (rc != -EREMCHG) sherd_notify_stopping();
        sherd_monitor_detach(monitor);
    }
    sherd_candidate_stop(candidate);
    sherd_background_stop(background);
    if (rc == 0 && !atomic_load(&signals.is_removed) && sherd_service_has_image(service))
        save_image(conf, access, zmq_context, &progress, &signals, service);
    sherd_service_close(service);
    return rc;
}

/* The context ends with the threads, so that the endpoints are free for another run. */
static int run(const struct sherd_conf *conf, struct sherd_access *access, bool is_replaced)
{
    struct sherd_zap *zap = NULL;
    void *zmq_context;
    int rc = sherd_host_new_context(&zmq_context);

    if (rc < 0) {
        log_error("%s",
                  rc == -EAGAIN ? "too few threads can be started (ulimit -u, -v)" : strerror(-rc));
        return rc;
    }
    zmq_ctx_set(zmq_context, ZMQ_MAX_SOCKETS, SOCKETS_MAX);
    if (access->credential) rc = sherd_zap_start(zmq_context, access->users, &zap);
    if (rc == 0) rc = run_threads(conf, access, is_replaced, zmq_context);
    zmq_ctx_term(zmq_context);
    sherd_zap_join(zap);
    return rc;
}

static bool fetch_users(void *context) { return sherd_candidate_fetch_users(context); }

/* `credential` is NULL in a cluster without keys. Returns the exit code. */
static int serve(const struct sherd_conf *conf, const struct sherd_credential *credential,
                 bool init)
{
    static struct sherd_access access;
    int rc;

    access.credential = credential;
    sherd_accept_init(conf, &access);
    rc =
        strcmp(conf->store, "lmdb") == 0 ? sherd_state_dir_check(conf, credential, init, &stop) : 0;
    if (rc == -ECANCELED) return 0;
    if (rc == 0) rc = sherd_users_open(conf, credential, &access.users);
    if (rc < 0) return SHERD_EXIT_ENVIRONMENT;
    if (credential) sherd_notify_starting("waiting for the keeper or a node to send the users");
    rc = sherd_monitor_open(conf, SHERD_VERSION, &monitor);
    if (rc == 0) rc = sherd_candidate_open(conf, &access, init, &candidate);
    if (rc == 0) rc = sherd_user_exchange_catch_up(conf, &access, &stop, fetch_users, candidate);
    if (rc == 0 && !stop) rc = run(conf, &access, false);
    while (rc == -EREMCHG)
        rc = run(conf, &access, true);
    sherd_candidate_close(candidate);
    sherd_monitor_close(monitor);
    sherd_users_close(access.users);
    if (rc == 0) log_info("stopped"); /* a failure has been logged, and is to stay in sight */
    return rc < 0 ? SHERD_EXIT_ENVIRONMENT : 0;
}

/* Returns the exit code. */
static int join_and_serve(struct sherd_server_options *o, const struct sherd_credential *credential)
{
    int rc = o->join.seeds ? sherd_join(&o->join, &o->conf, credential, &stop) : 0;

    if (rc == 0) rc = sherd_reload_start(&o->arguments, &o->conf);
    if (rc < 0) return rc == -ECANCELED ? 0 : SHERD_EXIT_ENVIRONMENT;
    rc = serve(&o->conf, credential, o->init);
    sherd_reload_stop();
    return rc;
}

int main(int argc, char **argv)
{
    static struct sherd_server_options options;
    struct sherd_credential credential;
    char error[2 * SHERD_CONF_PATH_BYTES_MAX];
    int rc;

    sherd_hold_standard();
    sherd_server_options_parse(&options, SHERD_VERSION, argc, argv);
    rc = sherd_security_check(&options.conf, !options.is_check_only, &credential, error,
                              sizeof(error));
    if (rc == -ENXIO || rc == -ENOMEM || rc == -EMFILE)
        sherd_daemon_fail(SHERD_EXIT_ENVIRONMENT, "%s", error);
    if (rc < 0) sherd_daemon_fail(SHERD_EXIT_USAGE, "%s", error);
    if (!options.is_check_only) {
        catch_signals();
        rc = join_and_serve(&options, credential.is_node ? &credential : NULL);
    }
    sherd_credential_fini(&credential);
    sherd_conf_fini(&options.conf);
    return rc;
}
