#include "server/options.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/access/credential.h"
#include "client/base/conf_values.h"
#include "client/base/log.h"
#include "client/daemon/environment.h"
#include "client/daemon/help.h"

enum { ERROR_SIZE = 2 * SHERD_CONF_PATH_BYTES_MAX };

/* clang-format off */
static const struct sherd_option table[] = {
    {"config", "FILE", .letter = 'c',
     .help = "the configuration (conf/sherd.conf shows every option)"},
    {"self", "N", .help = "which of its nodes this is, instead of `self` in the file"},
    {"join", "SEEDS",
     .help = "be the node at --endpoint in the cluster of these servers (HOST:PORT,...), and add "
             "it if it is new. No file, list of nodes or --self is needed then"},
    {"endpoint", "HOST:PORT", .help = "with --join: where this server listens, and others reach it"},
    {"zone", "NAME", .help = "with --join: the zone of a new node (default: none)"},
    {"weight", "N", .help = "with --join: a new node's share of the data, 1 (default) to 1000"},
    {"keeper-dir", "DIR", .help = "the folder of the keeper's lease and state, instead of `keeper_dir`"},
    {"credential", "FILE",
     .help = "this node's keys, instead of `credential`. Without keys a server listens only on "
             "loopback; `sherd cluster init` makes them"},
    {"init",
     .help = "if keeper_dir or etcd has no map yet: make the first one. For one start: "
             "given always, disks that are not mounted make a new, empty cluster"},
    {"keeper-lost",
     .help = "if keeper_dir or etcd has no map though the cluster exists: take it over from the "
             "nodes. The old keeper must not run any more"},
    {"store-lost",
     .help = "if this node had another store, that is gone for good. Without this the keeper "
             "waits for it while too few nodes are left for a rebuild, or where the old store "
             "could answer reads later (m >= k; see docs/operations.md). For one start: given "
             "always, a disk that is not mounted is lost"},
    {"accept-old-store",
     .help = "serve from this node's store without confirmation, and even if it is an old copy. A "
             "last resort, for one start: older and deleted values may come back, and the newer "
             "store is refused from then on. A store that an empty one has replaced is rebuilt, "
             "with or without this: keep another copy"},
    {"check", .letter = 'n', .help = "only check the configuration, and the files that it names", .has_no_variable = true},
    {0},
};
/* clang-format on */

static const char notes[] =
    "With --join, or with SHERD_NODES, a list of the endpoints of all nodes, no file is needed.\n"
    "SIGHUP reads the file again.\n"
    "\n"
    "A cluster by hand, six nodes of one file:\n"
    "  sherd-server --config conf/local-6.conf --self 0 --keeper-dir /tmp/keeper --init &\n"
    "  for i in 1 2 3 4 5; do\n"
    "    sherd-server --config conf/local-6.conf --self $i --keeper-dir /tmp/keeper &\n"
    "  done\n"
    "  sherd --conf conf/local-6.conf status\n"
    "One more:\n"
    "  sherd-server --join 127.0.0.1:7400 --endpoint 127.0.0.1:7410 --config conf/local-6.conf\n";

/* An administrator's shell may export SHERD_CREDENTIAL for the command line. A user's credential
 * cannot be meant for a server, so it is passed over. Returns whether that happened. */
static bool skip_credential_of_user(const struct sherd_arguments *arguments)
{
    struct sherd_argument *given = sherd_arguments_find(arguments, "credential");
    char path[SHERD_CONF_PATH_BYTES_MAX], error[ERROR_SIZE];
    struct sherd_credential credential;

    if (!given || !given->is_variable || sherd_expand_home(given->value, path, sizeof(path)) < 0)
        return false;
    if (sherd_credential_load(path, &credential, error, sizeof(error)) < 0)
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s: %s", given->origin, error);

    bool is_of_user = !credential.is_node;
    sherd_credential_fini(&credential);
    if (is_of_user) sherd_argument_withdraw(given);
    return is_of_user;
}

static void apply_flags(struct sherd_server_options *o)
{
    const struct sherd_argument *lost = sherd_arguments_find(&o->arguments, "keeper-lost");
    const struct sherd_argument *init = sherd_arguments_find(&o->arguments, "init");

    o->init = init != NULL;
    o->is_check_only = sherd_arguments_find(&o->arguments, "check") != NULL;
    o->conf.is_keeper_lost = lost != NULL;
    o->conf.is_store_lost = sherd_arguments_find(&o->arguments, "store-lost") != NULL;
    o->conf.accepts_old_store = sherd_arguments_find(&o->arguments, "accept-old-store") != NULL;
    if (lost && init)
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s is for a cluster that exists, %s for a new one",
                          lost->origin, init->origin);
    if (lost && o->conf.keeper_dir[0] == '\0' && o->conf.etcd.urls[0] == '\0')
        sherd_daemon_fail(
            SHERD_EXIT_USAGE,
            "%s is for a server that can be the keeper: set etcd, or --keeper-dir DIR",
            lost->origin);
}

/* Exits unless the option is missing or good. */
static const char *checked(const struct sherd_arguments *arguments, const char *name,
                           bool (*is_good)(const char *text), const char *must_be)
{
    const struct sherd_argument *given = sherd_arguments_find(arguments, name);

    if (given && !is_good(given->value))
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s must be %s, not '%.140s'", given->origin, must_be,
                          given->value);
    return given ? given->value : NULL;
}

static bool is_one_endpoint(const char *text)
{
    return !strpbrk(text, ", \t\r\n") && sherd_join_are_seeds(text);
}

static bool is_weight(const char *text)
{
    uint64_t weight = 0;

    return sherd_conf_parse_digits(&text, &weight) == 0 && *text == '\0' && weight >= 1 &&
           weight <= SHERD_CONF_WEIGHT_MAX;
}

/* Until it has joined, the server is the only node of its configuration. */
static void prepare_join(struct sherd_server_options *o)
{
    struct sherd_arguments *all = &o->arguments;
    const char *endpoint = checked(all, "endpoint", is_one_endpoint, "HOST:PORT");
    const char *zone = checked(all, "zone", sherd_conf_is_zone,
                               "at most 31 letters, digits, '.', '_', '-' or '/'");
    const char *weight = checked(all, "weight", is_weight, "a number from 1 to 1000");
    char node[2 * SHERD_ENDPOINT_BYTES_MAX];

    o->join = (struct sherd_join){
        .seeds = checked(all, "join", sherd_join_are_seeds, "HOST:PORT, or a list with commas"),
        .has_zone = zone != NULL,
        .has_weight = weight != NULL};
    if (!endpoint)
        sherd_daemon_fail(SHERD_EXIT_USAGE, "--join needs --endpoint HOST:PORT (SHERD_ENDPOINT), "
                                            "at which the others reach this server");
    if (sherd_arguments_find(all, "init"))
        sherd_daemon_fail(SHERD_EXIT_USAGE,
                          "--join is for a cluster that exists, --init for a new one");
    snprintf(node, sizeof(node), "%s;zone=%s;weight=%lu", endpoint, zone ? zone : "",
             weight ? strtoul(weight, NULL, 10) : 1);
    sherd_arguments_add(all, "nodes", "--endpoint", node);
    sherd_arguments_add(all, "self", NULL, "0");
}

/* Variables are let through, because all servers may share them. */
static void refuse_without_join(const struct sherd_arguments *arguments)
{
    static const char *const names[] = {"endpoint", "zone", "weight"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const struct sherd_argument *given = sherd_arguments_find(arguments, names[i]);

        if (given && !given->is_variable)
            sherd_daemon_fail(SHERD_EXIT_USAGE, "%s needs --join", given->origin);
    }
}

static void load(struct sherd_server_options *o, const char *path,
                 const struct sherd_daemon *daemon)
{
    const char *credential = sherd_arguments_value(&o->arguments, "credential");
    char error[ERROR_SIZE];

    if (credential && *credential == '\0')
        sherd_daemon_fail(SHERD_EXIT_USAGE, "--credential: the path is empty");

    struct sherd_conf_source source = {.path = path, .is_partial = o->join.seeds != NULL};
    int rc = sherd_arguments_load(&o->arguments, source, &o->conf, error, sizeof(error));
    sherd_environment_warn_of_typos(daemon);
    if (rc < 0)
        sherd_daemon_fail(rc == -ENOMEM ? SHERD_EXIT_ENVIRONMENT : SHERD_EXIT_USAGE, "%s", error);
    apply_flags(o);
    if (o->conf.self == SHERD_CONF_NO_SELF && !o->is_check_only)
        sherd_daemon_fail(SHERD_EXIT_USAGE, "which node is this? --self N, or %s%s",
                          path ? "`self` in " : "SHERD_SELF", path ? path : "");
    if (!path && o->conf.is_store_unchosen)
        sherd_daemon_fail(SHERD_EXIT_USAGE,
                          "set SHERD_STATE_DIR to a folder to keep the data on disk, or "
                          "SHERD_STORE=memory to lose it when the servers stop");
    if (sherd_conf_prepare_server(&o->conf, error, sizeof(error)) < 0)
        sherd_daemon_fail(SHERD_EXIT_USAGE, "%s: %s", path ? path : "the environment", error);
}

void sherd_server_options_parse(struct sherd_server_options *o, const char *version, int argc,
                                char **argv)
{
    const struct sherd_daemon daemon = {
        .name = "sherd-server",
        .version = version,
        .summary = "Runs one node of a sherd cluster.",
        .usage = "--config FILE [OPTION...]\n--join SEEDS --endpoint HOST:PORT [OPTION...]",
        .notes = notes,
        .options = table,
    };

    log_init(daemon.name, SHERD_LOG_INFO);

    bool is_understood = sherd_options_parse(&daemon, argc, argv, &o->arguments);
    const char *path = sherd_arguments_value(&o->arguments, "config");

    if (is_understood && sherd_arguments_find(&o->arguments, "join"))
        prepare_join(o);
    else if (is_understood)
        refuse_without_join(&o->arguments);
    if (!is_understood || (!path && !sherd_arguments_find(&o->arguments, "nodes"))) {
        sherd_help_print(&daemon, stderr);
        sherd_environment_warn_of_typos(&daemon);
        exit(SHERD_EXIT_USAGE);
    }

    bool is_skipped = skip_credential_of_user(&o->arguments);
    load(o, path, &daemon);
    if (is_skipped) log_warn("SHERD_CREDENTIAL is ignored: it belongs to a user, not to a node");
}
