/* main.c - sherd-server: options, configuration, threads, signals, exit codes. */
#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <getopt.h>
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
#include "coord/membership/newcomer.h"
#include "server/accept.h"
#include "server/access/zap.h"
#include "server/keeper/keeper.h"
#include "server/node/state_dir.h"
#include "server/recovery/background.h"
#include "server/recovery/user_exchange.h"
#include "server/security.h"
#include "server/service/service.h"
#include "server/starting.h"

enum { EXIT_USAGE = 2, EXIT_ENVIRONMENT = 6 };

/* Three to each node, of the background and of the keeper's auditor; and some being closed. */
enum { SOCKETS_MAX = 8 * SHERD_NODES_MAX };

static atomic_bool stop; /* lock-free: a signal handler may set it */

static void on_signal(int signal_number)
{
    (void)signal_number;
    stop = true;
}

static int usage(FILE *out, int code)
{
    fprintf(
        out,
        "usage: sherd-server --config FILE [--self N] [--keeper-dir DIR] [--credential FILE]\n"
        "                    [--init] [--keeper-lost] [--store-lost] [--accept-old-store] [-n]\n"
        "\n"
        "  --config FILE     the configuration (conf/sherd.conf shows every option)\n"
        "  --self N          which of its nodes this is, instead of `self` in the file\n"
        "  --keeper-dir DIR  this node carries the keeper, instead of `keeper_dir`\n"
        "  --credential FILE this node's keys, instead of `credential`. Without keys a server\n"
        "                    listens only on loopback; `sherd cluster init` makes them\n"
        "  --init            with the keeper in this node and no map yet: make the first one.\n"
        "                    For one start: given always, disks that are not mounted make a new,\n"
        "                    empty cluster\n"
        "  --keeper-lost     with the keeper in this node, and no map though the cluster exists:\n"
        "                    take it over from the nodes. The old keeper must not run any more\n"
        "  --store-lost      if this node had another store, that is gone for good. Without this\n"
        "                    the keeper waits for it while too few nodes are left for a rebuild,\n"
        "                    or where the old store could answer reads later (m >= k; see\n"
        "                    docs/operations.md). For one start: given always, a disk that is\n"
        "                    not mounted is lost\n"
        "  --accept-old-store\n"
        "                    serve from this node's store without confirmation, and even if it\n"
        "                    is an old copy. A last resort, for one start: older and deleted\n"
        "                    values may come back, and the newer store is refused from then on.\n"
        "                    A store that an empty one has replaced is rebuilt, with or without\n"
        "                    this: keep another copy\n"
        "  -n                only check the configuration\n"
        "  --version         print the version\n"
        "\n"
        "A cluster by hand, six nodes of one file:\n"
        "  sherd-server --config conf/local-6.conf --self 0 --keeper-dir /tmp/keeper --init &\n"
        "  for i in 1 2 3 4 5; do sherd-server --config conf/local-6.conf --self $i & done\n"
        "  sherd --conf conf/local-6.conf status\n");
    return code;
}

struct arguments {
    const char *config, *self, *keeper_dir, *credential;
    bool init, keeper_lost, store_lost, accept_old_store, check_only, version, help, bad;
};

static struct arguments parse(int argc, char **argv)
{
    static const struct option options[] = {
        {"config",           required_argument, NULL, 'c'},
        {"self",             required_argument, NULL, 's'},
        {"keeper-dir",       required_argument, NULL, 'k'},
        {"credential",       required_argument, NULL, 'C'},
        {"init",             no_argument,       NULL, 'i'},
        {"keeper-lost",      no_argument,       NULL, 'K'},
        {"store-lost",       no_argument,       NULL, 'l'},
        {"accept-old-store", no_argument,       NULL, 'o'},
        {"version",          no_argument,       NULL, 'v'},
        {"help",             no_argument,       NULL, 'h'},
        {NULL,               0,                 NULL, 0  },
    };
    struct arguments a = {0};
    int c;

    while ((c = getopt_long(argc, argv, "c:nh", options, NULL)) != -1) {
        switch (c) {
        case 'c': a.config = optarg; break;
        case 's': a.self = optarg; break;
        case 'k': a.keeper_dir = optarg; break;
        case 'C': a.credential = optarg; break;
        case 'i': a.init = true; break;
        case 'K': a.keeper_lost = true; break;
        case 'l': a.store_lost = true; break;
        case 'o': a.accept_old_store = true; break;
        case 'n': a.check_only = true; break;
        case 'v': a.version = true; break;
        case 'h': a.help = true; break;
        default: a.bad = true; break;
        }
    }
    if (optind != argc || (!a.config && !a.version && !a.help)) a.bad = true;
    return a;
}

static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal};

    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    signal(SIGHUP, SIG_IGN); /* a closed terminal, or a "reload": neither is to cost its memory */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* a file that may not grow is a fault of the store like others */
}

static int open_service(const struct sherd_conf *conf, struct sherd_access *access,
                        void *zmq_context, struct sherd_progress *progress,
                        struct sherd_signals *signals, struct sherd_service **out)
{
    struct sherd_starting starting;
    uint64_t incarnation;
    int rc = sherd_starting_begin(&starting, conf, sherd_access_keys(access), zmq_context);

    if (rc < 0) return rc;
    arc4random_buf(&incarnation, sizeof(incarnation));
    incarnation = sherd_newcomer_incarnation(incarnation, strcmp(conf->store, "lmdb") == 0);
    rc = sherd_service_open(conf, access, zmq_context, incarnation, progress, signals, out);
    sherd_starting_end(&starting);
    return rc;
}

/* Runs the node's threads until a signal; 0 or negative errno. */
static int run_threads(const struct sherd_conf *conf, struct sherd_access *access, bool init,
                       bool is_replaced, void *zmq_context)
{
    struct sherd_progress progress = {0};
    struct sherd_signals signals = {.takes_new_incarnation = is_replaced};
    struct sherd_service_life life;
    struct sherd_service *service = NULL;
    struct sherd_background *background = NULL;
    struct sherd_keeper *keeper = NULL;
    int rc = open_service(conf, access, zmq_context, &progress, &signals, &service);

    if (rc == 0 && conf->keeper_dir[0])
        rc = sherd_keeper_start(conf, access, init, zmq_context, &signals.sightings, &keeper);
    if (rc == 0) {
        sherd_service_life(service, &life);
        rc = sherd_background_start(conf, access, zmq_context, &life, &progress, &signals,
                                    &background);
        if (rc < 0) log_error("background: %s", zmq_strerror(-rc));
    }
    if (rc == 0) {
        log_info("node %d serves %s", conf->self, conf->nodes[conf->self].endpoint);
        rc = sherd_service_run(service, &stop);
    }
    sherd_background_stop(background);
    sherd_keeper_stop(keeper);
    sherd_service_close(service);
    return rc;
}

/* The context ends with the threads, so that the endpoints are free for another run. */
static int run(const struct sherd_conf *conf, struct sherd_access *access, bool init,
               bool is_replaced)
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
    if (rc == 0) rc = run_threads(conf, access, init, is_replaced, zmq_context);
    zmq_ctx_term(zmq_context);
    sherd_zap_join(zap);
    return rc;
}

/* `credential` is NULL in a cluster without keys. Returns the exit code. */
static int serve(const struct sherd_conf *conf, const struct sherd_credential *credential,
                 bool init)
{
    static struct sherd_access access;
    int rc;

    access.credential = credential;
    log_init("sherd-server", (int)conf->log_level);
    catch_signals();
    sherd_accept_init(conf, &access);
    rc = strcmp(conf->store, "lmdb") == 0 ? sherd_state_dir_check(conf, credential, init) : 0;
    if (rc == 0) rc = sherd_users_open(conf, credential, &access.users);
    if (rc < 0) return EXIT_ENVIRONMENT;
    rc = sherd_user_exchange_catch_up(conf, &access, &stop);
    if (rc == 0 && !stop) rc = run(conf, &access, init, false);
    while (rc == -EREMCHG)
        rc = run(conf, &access, init, true);
    sherd_users_close(access.users);
    if (rc == 0) log_info("stopped"); /* a failure has been logged, and is to stay in sight */
    return rc < 0 ? EXIT_ENVIRONMENT : 0;
}

/* `out` has SHERD_CONF_PATH_BYTES_MAX bytes. `path` is NULL if the option was not given. */
static bool apply_path(const char *option, const char *path, char *out)
{
    if (!path || strlcpy(out, path, SHERD_CONF_PATH_BYTES_MAX) < SHERD_CONF_PATH_BYTES_MAX)
        return true;
    fprintf(stderr, "sherd-server: %s: longer than %d bytes\n", option,
            SHERD_CONF_PATH_BYTES_MAX - 1);
    return false;
}

/* What the command line says goes before the file, so that one file can serve all nodes. */
static bool apply_arguments(const struct arguments *a, struct sherd_conf *conf)
{
    const char *error = NULL;
    int last = (int)conf->node_count - 1;

    conf->is_store_lost = a->store_lost;
    conf->is_keeper_lost = a->keeper_lost;
    conf->accepts_old_store = a->accept_old_store;
    if (a->self) conf->self = (int)strtonum(a->self, 0, last, &error);
    if (error) {
        fprintf(stderr, "sherd-server: --self %s: %s has nodes 0 to %d\n", a->self, a->config,
                last);
        return false;
    }
    if (a->credential && a->credential[0] == '\0') {
        fprintf(stderr, "sherd-server: --credential: the path is empty\n");
        return false;
    }
    if (!apply_path("--keeper-dir", a->keeper_dir, conf->keeper_dir) ||
        !apply_path("--credential", a->credential, conf->credential))
        return false;
    if (a->keeper_lost && (a->init || conf->keeper_dir[0] == '\0')) {
        fprintf(stderr, "sherd-server: --keeper-lost %s\n",
                a->init ? "is for a cluster that exists, --init for a new one"
                        : "is for the node that carries the keeper: --keeper-dir DIR");
        return false;
    }
    if (conf->self == SHERD_CONF_NO_SELF && !a->check_only)
        fprintf(stderr, "sherd-server: which node is this? --self N, or `self` in %s\n", a->config);
    return conf->self != SHERD_CONF_NO_SELF || a->check_only;
}

int main(int argc, char **argv)
{
    struct arguments a = parse(argc, argv);
    struct sherd_conf conf;
    struct sherd_credential credential;
    char error[2 * SHERD_CONF_PATH_BYTES_MAX];
    int rc;

    sherd_hold_standard();
    if (a.bad) return usage(stderr, EXIT_USAGE);
    if (a.help) return usage(stdout, 0);
    if (a.version) {
        printf("sherd-server %s\n", SHERD_VERSION);
        return 0;
    }
    rc = sherd_conf_load(a.config, &conf, error, sizeof(error));
    if (rc < 0) {
        fprintf(stderr, "sherd-server: %s\n", error);
        return rc == -ENOMEM ? EXIT_ENVIRONMENT : EXIT_USAGE;
    }
    if (!apply_arguments(&a, &conf)) {
        sherd_conf_fini(&conf);
        return EXIT_USAGE;
    }
    if (sherd_conf_prepare_server(&conf, error, sizeof(error)) < 0) {
        fprintf(stderr, "sherd-server: %s: %s\n", a.config, error);
        sherd_conf_fini(&conf);
        return EXIT_USAGE;
    }
    rc = sherd_security_check(&conf, !a.check_only, &credential, error, sizeof(error));
    if (rc < 0) {
        fprintf(stderr, "sherd-server: %s\n", error);
        rc = rc == -ENXIO || rc == -ENOMEM || rc == -EMFILE ? EXIT_ENVIRONMENT : EXIT_USAGE;
    } else if (!a.check_only) {
        rc = serve(&conf, credential.is_node ? &credential : NULL, a.init);
    }
    sherd_credential_fini(&credential);
    sherd_conf_fini(&conf);
    return rc;
}
