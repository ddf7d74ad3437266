/* cluster.c - local clusters: up, down, stop, kill, start, wipe. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/commands.h"
#include "client/cli/local/gateway.h"
#include "client/cli/local/keys.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/local.h"
#include "client/cli/local/members.h"
#include "client/cli/local/s3_settings.h"
#include "client/cli/local/servers.h"

enum { KILL_MS = 5000 };

/* ---- up ---- */

/* Options of `up` that say what a new cluster is to be like. */
#define SHAPE                                                                                      \
    (CLI_TAKES(NODES) | CLI_TAKES(CODE) | CLI_TAKES(BASE_PORT) | CLI_TAKES(ZONES) |                \
     CLI_TAKES(MAX_MEMORY) | CLI_TAKES(RECOVERY_RATE) | CLI_TAKES(SCRUB_RATE) | CLI_TAKES(STORE) | \
     CLI_TAKES(SYNC) | CLI_TAKES(SECURE) | CLI_TAKES(METRICS) | CLI_TAKES(MAX_DISK) |              \
     CLI_TAKES(ETCD) | CLI_TAKES(ORIGIN_DIRS) | CLI_TAKES(ORIGIN_CREDENTIALS))

/* Whether there is anything on disk of nodes 0..count-1, whatever the configuration says now. */
static bool is_kept(const struct cli_place *place, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (cli_layout_may_have_store(place, i)) return true;
    return false;
}

static bool has_stores_elsewhere(const struct cli_servers *local)
{
    for (unsigned i = 0; i < local->conf.node_count && strcmp(local->conf.store, "lmdb") == 0; i++)
        if (cli_layout_is_elsewhere(&local->place, i)) return true;
    return false;
}

static bool may_be_kept(const struct cli_servers *local)
{
    return is_kept(&local->place, (unsigned)local->conf.node_count) || has_stores_elsewhere(local);
}

/* Whether servers that are killed lose what they keep on disk: what they write only now and then.
 */
static bool would_lose(const struct cli *cli, const struct cli_place *place, unsigned count)
{
    struct sherd_conf conf;
    bool lose;

    if (!is_kept(place, count) || cli_place_load(cli, place, &conf) != 0) return false;
    lose = conf.sync_ms != 0;
    sherd_conf_fini(&conf);
    return lose;
}

static enum cli_patience patience_for(const struct cli *cli, const struct cli_place *place,
                                      unsigned count)
{
    return would_lose(cli, place, count) ? CLI_KILL_NEVER : CLI_KILL_ONCE_SAVED;
}

/* Looks at the cluster that was in the folder before. What it kept in memory only is gone with its
 * servers: room is made. What it has on disk is taken up again, as it is: *nodes is set.
 * Either way it keeps its kind of store, unless the options choose one, and one with keys gets keys
 * again, as one with etcd members gets members. */
static int look_at_old(struct cli *cli, const struct cli_place *place, unsigned *nodes)
{
    char again[CLI_AGAIN_SIZE];
    struct cli_servers old = {.place = *place};
    unsigned running;
    int code;

    *nodes = 0;
    cli_place_again(cli, again);
    if (access(place->conf, F_OK) != 0) {
        if (!is_kept(place, (unsigned)cli->options.nodes)) return 0;
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "%s has what nodes of an earlier cluster kept (node-N.state), and no "
                        "cluster.conf: choose another --dir, or remove it",
                        place->dir);
    }
    code = cli_servers_load(cli, &old);
    if (code != 0) return code;
    if ((cli->options.given & (CLI_TAKES(STORE) | CLI_TAKES(SYNC))) == 0)
        cli->options.store = sherd_conf_store_of(old.conf.store);
    if (old.conf.credential[0] != '\0') cli->options.secure = true;
    if (cli_members_exist(place->dir)) cli->options.etcd = true;
    running = cli_probe_count_running(place->dir, (unsigned)old.conf.node_count);
    bool has_gateway = cli_probe_pid(place->dir, CLI_GATEWAY_PROCESS) != 0;
    const char *others = cli_members_count_running(place->dir) > 0 ? ", and etcd" : "";
    if (has_gateway) others = ", and the gateway";
    if (running > 0 || others[0] != '\0')
        code = cli_fail(
            cli, CLI_ENVIRONMENT,
            "the cluster in %s is running already (%u of %zu nodes%s): 'sherd cluster start%s' "
            "starts the others, 'sherd cluster down%s' stops it; or choose another --dir or "
            "--name",
            place->dir, running, old.conf.node_count, others, again, again);
    else if (!may_be_kept(&old))
        cli_layout_remove(place, (unsigned)old.conf.node_count);
    else if ((cli->options.given & SHAPE) != 0 && !cli_layout_is_written(cli, place))
        code =
            cli_fail(cli, CLI_USAGE,
                     "%s holds a stopped cluster with other options: 'sherd cluster up%s' without "
                     "any starts it again as it was, 'sherd cluster down%s --purge' removes it",
                     place->dir, again, again);
    else
        *nodes = (unsigned)old.conf.node_count;
    if (*nodes > 0) code = cli_servers_check_start_all(cli, &old);
    sherd_conf_fini(&old.conf);
    return code;
}

/* `init`: there is no cluster yet, and the keeper is to make the first map. */
static int start_all(struct cli *cli, const struct cli_place *place, bool init)
{
    struct cli_servers local = {.place = *place};
    int code = cli_servers_load(cli, &local);

    if (code != 0) return code;

    unsigned count = (unsigned)local.conf.node_count;
    code = init && cli->options.etcd
               ? cli_members_add(cli, place, NULL, &cli_servers_are_interrupted)
               : cli_members_start(cli, place->dir, &cli_servers_are_interrupted);
    for (unsigned i = 0; i < count && code == 0; i++)
        if (cli_servers_has(&local, i)) code = cli_servers_spawn(cli, &local, i, init);
    if (code == 0) code = cli_servers_await(cli, &local, 0, count - 1, true);
    sherd_conf_fini(&local.conf);
    if (code == 0 && cli->options.gateway)
        code = cli_gateway_start(cli, place, &cli_servers_are_interrupted);
    if (code == 0) return 0;
    cli_servers_stop(place->dir, 0, count - 1,
                     init ? CLI_KILL_SOON : patience_for(cli, place, count));
    cli_members_stop(place->dir);
    return code;
}

/* Returns NULL if the node or the gateway serves no metrics. */
static json_t *metrics_address(const struct cli_place *place, unsigned node)
{
    unsigned port = cli_layout_metrics_port(place, node);

    return port != 0 ? json_sprintf("127.0.0.1:%u", port) : NULL;
}

/* Returns the addresses of the metrics as a new object, or NULL if node 0 serves none. */
static json_t *describe_metrics(const struct cli *cli, const struct cli_place *place)
{
    json_t *nodes = json_array(), *address;

    for (unsigned i = 0; i < SHERD_NODES_MAX && (address = metrics_address(place, i)); i++)
        json_array_append_new(nodes, address);
    if (json_array_size(nodes) > 0)
        return json_pack("{s:o, s:o*}", "nodes", nodes, "gateway",
                         cli->options.gateway ? metrics_address(place, CLI_GATEWAY_PROCESS) : NULL);
    json_decref(nodes);
    return NULL;
}

static void print_metrics(const struct cli *cli, const struct cli_place *place)
{
    json_t *metrics = describe_metrics(cli, place);
    const json_t *nodes = json_object_get(metrics, "nodes");
    const char *gateway = json_string_value(json_object_get(metrics, "gateway"));

    if (metrics != NULL) puts("metrics:");
    for (size_t i = 0; i < json_array_size(nodes); i++)
        printf("  node %-5zu http://%s/metrics\n", i, json_string_value(json_array_get(nodes, i)));
    if (gateway != NULL) printf("  gateway    http://%s/metrics\n", gateway);
    json_decref(metrics);
}

/* Prints the result of a start as JSON, with the gateway if one was asked for. */
static int print_json(const struct cli *cli, const struct cli_place *place, json_t *result)
{
    json_t *metrics = describe_metrics(cli, place), *members = cli_members_describe(place->dir);

    if (metrics != NULL) json_object_set_new(result, "metrics", metrics);
    if (members != NULL) json_object_set_new(result, "etcd", members);
    if (cli->options.gateway)
        json_object_set_new(result, "gateway", cli_gateway_describe(cli, place));
    return cli_print_json(result);
}

static void print_sign_in(const struct cli *cli, const struct cli_place *place)
{
    char again[CLI_AGAIN_SIZE];

    cli_place_again(cli, again);
    printf("sign in as admin with the password in %s/admin.key;\n"
           "for the dashboard and HTTP, 'sherd user token admin%s' prints a token\n",
           place->dir, again);
}

static int print_addresses(const struct cli *cli, const struct cli_place *place)
{
    json_t *gateway = cli->options.gateway ? cli_gateway_describe(cli, place) : NULL;
    json_t *members = cli_members_describe(place->dir);

    if (members != NULL) puts("the keeper's state is in etcd:");
    cli_members_print(members);
    json_decref(members);
    print_metrics(cli, place);
    cli_gateway_print_usage(gateway);
    if (gateway != NULL) cli_s3_settings_print(place->dir);
    if (gateway != NULL && cli_keys_exist(place->dir)) print_sign_in(cli, place);
    json_decref(gateway);
    return CLI_OK;
}

static int print_again(const struct cli *cli, const struct cli_place *place, unsigned ids)
{
    unsigned count = cli_probe_count_running(place->dir, ids);
    char nodes[CLI_COUNT_TEXT];

    if (cli->options.json)
        return print_json(cli, place,
                          json_pack("{s:s, s:o, s:o, s:i}", "outcome", "OK", "dir",
                                    cli_json_text(place->dir), "conf", cli_json_text(place->conf),
                                    "nodes", (int)count));
    printf("%s started again, with what they had%s; files and logs in %s\n",
           cli_show_count(nodes, count, "node"),
           would_lose(cli, place, ids) ? ", unless they were killed (--sync)" : "", place->dir);
    return print_addresses(cli, place);
}

static int print_up(const struct cli *cli, const struct cli_place *place)
{
    const struct cli_options *o = &cli->options;
    unsigned long long first = o->base_port, last = o->base_port + o->nodes - 1;
    char nodes[CLI_COUNT_TEXT];

    if (cli->options.json)
        return print_json(cli, place,
                          json_pack("{s:s, s:o, s:o, s:i, s:s, s:i, s:i, s:i}", "outcome", "OK",
                                    "dir", cli_json_text(place->dir), "conf",
                                    cli_json_text(place->conf), "nodes", (int)o->nodes, "code",
                                    o->code, "base_port", (int)first, "keeper_node", 0,
                                    "keeper_port", (int)last + 1));
    printf("%s at %s on ports %llu to %llu; the keeper is on port %llu, and any node can take it "
           "over\n"
           "%s; files and logs in %s\n",
           cli_show_count(nodes, o->nodes, "node"), o->code, first, last, last + 1,
           cli_layout_is_on_disk(cli) ? "data on disk" : "data in memory only", place->dir);
    if (o->secure)
        printf("only users get in; 'sherd user add' makes one, and admin.key there is yours\n");
    return print_addresses(cli, place);
}

static int bring_up(struct cli *cli, const struct cli_place *place)
{
    unsigned count = (unsigned)cli->options.nodes, kept = 0;
    int code = look_at_old(cli, place, &kept);

    if (code == 0 && kept > 0) {
        code = start_all(cli, place, false);
        return code != 0 ? code : print_again(cli, place, kept);
    }
    if (code == 0) code = cli_layout_check_ports(cli);
    if (code == 0) code = cli_layout_write(cli, place);
    if (code != 0) return code;
    code = start_all(cli, place, true);
    if (code == 0) return print_up(cli, place);
    cli_layout_remove(place, count);
    return code;
}

/* One at a time: who fails ends all servers of the folder, and removes their files. */
static int run_up(struct cli *cli)
{
    struct cli_place place;
    int code = cli_layout_check(cli), lock;
    bool is_new;

    cli_servers_catch_interrupts();
    if (code == 0) code = cli_place_find_local(cli, &place);
    if (code != 0) return code;
    is_new = access(place.dir, F_OK) != 0;
    lock = cli_local_lock_folder(place.dir);
    if (lock == -EWOULDBLOCK)
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "the cluster in %s is being started by another command", place.dir);
    if (is_new && lock >= 0 && cli->options.secure)
        (void)fchmod(lock, 0700);              /* keys are 0600 anyway */
    code = bring_up(cli, &place);              /* it reports a folder that cannot be made */
    if (code != 0 && is_new) rmdir(place.dir); /* unless it has logs */
    if (lock >= 0) close(lock);
    return code;
}

/* ---- down ---- */

static int run_down(struct cli *cli)
{
    char again[CLI_AGAIN_SIZE];
    struct cli_servers local;
    int code = cli_servers_open(cli, &local);
    char nodes[CLI_COUNT_TEXT];
    unsigned count, running;
    enum cli_patience patience;
    bool kept, is_spread, has_gateway;

    if (code != 0) return code;
    count = (unsigned)local.conf.node_count;
    running = cli_probe_count_running(local.place.dir, count);
    is_spread = has_stores_elsewhere(&local);
    kept = may_be_kept(&local) && !cli->options.purge;
    patience = kept ? patience_for(cli, &local.place, count) : CLI_KILL_SOON;
    if (kept) cli_servers_note_removals(&local);
    sherd_conf_fini(&local.conf);
    has_gateway = cli_probe_pid(local.place.dir, CLI_GATEWAY_PROCESS) != 0;
    if (!cli_gateway_stop(local.place.dir)) /* first, so that its requests can finish */
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "the gateway does not end; 'sherd cluster list' shows its process");
    if (!cli_servers_stop(local.place.dir, 0, count - 1, patience))
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "some servers have not ended: 'sherd cluster list' shows which, 'sherd "
                        "cluster kill N' ends one%s",
                        patience != CLI_KILL_NEVER ? "" : ", which then has lost what it kept");
    if (!cli_members_stop(local.place.dir)) /* last, so that the keeper can release its lease */
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "etcd does not end; 'sherd cluster list' shows its processes");
    if (!kept) cli_layout_remove(&local.place, count);
    if (!kept && is_kept(&local.place, count))
        return cli_fail(cli, CLI_ENVIRONMENT, "what nodes kept in %s cannot be removed",
                        local.place.dir);
    if (cli->options.json)
        return cli_print_json(json_pack("{s:s, s:o, s:i, s:b, s:o*}", "outcome", "OK", "dir",
                                        cli_json_text(local.place.dir), "stopped", (int)running,
                                        "kept", kept, "gateway_stopped",
                                        has_gateway ? json_true() : NULL));
    if (has_gateway) puts("the gateway stopped");
    cli_show_count(nodes, running, "node");
    cli_place_again(cli, again);
    if (kept)
        printf(
            "%s stopped; the data stays in %s: 'sherd cluster up%s' starts again, 'sherd cluster "
            "down%s --purge' removes it\n",
            nodes, local.place.dir, again, again);
    else
        printf("%s stopped; %s, the logs stay in %s\n", nodes,
               is_spread ? "data in other folders stays, the rest is gone" : "the data is gone",
               local.place.dir);
    return CLI_OK;
}

/* ---- stop, kill, start, wipe ---- */

static int open_node(const struct cli *cli, struct cli_servers *local, uint16_t *node)
{
    int code = cli_servers_open(cli, local);

    if (code != 0) return code;
    code = cli_place_node(cli, &local->conf, cli->words[0], node);
    if (code == 0 && !cli_layout_has_node(&local->conf, *node))
        code = cli_fail(cli, CLI_USAGE, "node %u is not one of the servers in %s", *node,
                        local->place.dir);
    if (code == 0 && cli_probe_pid(local->place.dir, *node) == 0) cli_servers_note_removals(local);
    if (code != 0) sherd_conf_fini(&local->conf);
    return code;
}

static int print_node(const struct cli *cli, uint16_t node, pid_t pid, const char *what)
{
    if (cli->options.json)
        return cli_print_json(json_pack("{s:s, s:i, s:i, s:s}", "outcome", "OK", "node", (int)node,
                                        "pid", (int)pid, "state", what));
    printf("node %u %s\n", node, what);
    return CLI_OK;
}

static int kill_node(const struct cli *cli, const struct cli_servers *local, uint16_t node)
{
    cli_local_signal(local->place.dir, node, SIGKILL);
    if (cli_local_wait_one_gone(local->place.dir, node, KILL_MS)) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT, "node %u does not end", node);
}

static int kill_member(const struct cli *cli)
{
    struct cli_servers local;
    int code = cli_servers_open(cli, &local);

    if (code != 0) return code;
    sherd_conf_fini(&local.conf);
    return cli_members_kill(cli, local.place.dir, cli->words[0]);
}

static int stop_node(const struct cli *cli, const struct cli_servers *local, uint16_t node)
{
    if (cli_servers_stop(local->place.dir, node, node, CLI_KILL_NEVER)) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT, "node %u does not end; 'sherd cluster kill %u' ends it",
                    node, node);
}

static int fail_for_removal(const struct cli *cli, uint16_t node)
{
    return cli_fail(cli, CLI_ENVIRONMENT,
                    "node %u was removed: 'sherd cluster add' starts a new one", node);
}

static int end_node(const struct cli *cli,
                    int (*end)(const struct cli *cli, const struct cli_servers *local,
                               uint16_t node),
                    const char *done)
{
    struct cli_servers local;
    uint16_t node = 0;
    int code = open_node(cli, &local, &node);

    if (code != 0) return code;

    pid_t pid = cli_probe_pid(local.place.dir, node);
    if (pid != 0)
        code = end(cli, &local, node);
    else if (!cli_servers_has(&local, node))
        code = fail_for_removal(cli, node);
    else
        code = cli_fail(cli, CLI_ENVIRONMENT,
                        "node %u is not running: 'sherd cluster start %u' starts it", node, node);
    sherd_conf_fini(&local.conf);
    return code != 0 ? code : print_node(cli, node, pid, done);
}

static int run_stop(struct cli *cli) { return end_node(cli, stop_node, "stopped"); }

static int run_kill(struct cli *cli)
{
    if (strncasecmp(cli->words[0], "etcd", strlen("etcd")) == 0) return kill_member(cli);
    return end_node(cli, kill_node, "killed");
}

/* All that are not running. */
static int start_stopped(struct cli *cli)
{
    struct cli_servers local;
    int code = cli_servers_open(cli, &local);
    char nodes[CLI_COUNT_TEXT];
    unsigned started = 0;

    if (code != 0) return code;
    cli_servers_note_removals(&local);
    code = cli_servers_check_start_all(cli, &local);
    if (code == 0) code = cli_members_start(cli, local.place.dir, &cli_servers_are_interrupted);
    for (unsigned i = 0; i < local.conf.node_count && code == 0; i++) {
        if (!cli_servers_has(&local, i) || cli_probe_pid(local.place.dir, i) != 0) continue;
        code = cli_servers_spawn(cli, &local, i, false);
        started++;
    }
    if (code == 0)
        code = cli_servers_await(cli, &local, 0, (unsigned)local.conf.node_count - 1, false);
    sherd_conf_fini(&local.conf);
    if (code == 0 && cli->options.gateway)
        code = cli_gateway_start(cli, &local.place, &cli_servers_are_interrupted);
    if (code != 0) return code;
    if (cli->options.json)
        return print_json(cli, &local.place,
                          json_pack("{s:s, s:i}", "outcome", "OK", "started", (int)started));
    printf("%s started\n", cli_show_count(nodes, started, "node"));
    return print_addresses(cli, &local.place);
}

static int run_start(struct cli *cli)
{
    struct cli_servers local;
    uint16_t node = 0;
    int code;

    if (cli->count == 0) return start_stopped(cli);
    if (cli->options.gateway) return cli_fail(cli, CLI_USAGE, "give either NODE or --gateway");
    code = open_node(cli, &local, &node);
    if (code != 0) return code;
    code = cli_servers_has(&local, node) ? cli_servers_check_start(cli, &local, node)
                                         : fail_for_removal(cli, node);
    if (code == 0) code = cli_servers_spawn(cli, &local, node, false);
    if (code == 0) {
        code = cli_servers_await(cli, &local, node, node, false);
        if (code != 0 && !would_lose(cli, &local.place, (unsigned)local.conf.node_count))
            kill_node(cli, &local, node);
        if (code == 0 && !cli_servers_has(&local, node)) code = fail_for_removal(cli, node);
    }
    sherd_conf_fini(&local.conf);
    return code != 0 ? code
                     : print_node(cli, node, cli_probe_pid(local.place.dir, node), "started");
}

static int run_wipe(struct cli *cli)
{
    char path[CLI_PATH_SIZE];
    struct cli_servers local;
    uint16_t node = 0;
    int code = open_node(cli, &local, &node);

    if (code != 0) return code;
    code = cli_servers_check_folder(cli, &local, node);
    if (code == 0) code = kill_node(cli, &local, node);
    if (code == 0) {
        cli_place_file(local.place.dir, node, "state", path);
        cli_local_remove(path);
        if (access(path, F_OK) == 0)
            code = cli_fail(cli, CLI_ENVIRONMENT, "%s cannot be removed", path);
        else
            code = cli_layout_make_state(cli, &local.place, node);
    }
    sherd_conf_fini(&local.conf);
    return code != 0 ? code : print_node(cli, node, 0, "stopped, its state removed");
}

const struct cli_command cli_cluster_up = {
    .name = "cluster up",
    .arguments = "",
    .summary = "starts a local cluster in the background",
    .help =
        "Returns when every server answers; on failure nothing stays running. The servers keep\n"
        "their data on disk: 'sherd cluster down' stops them, and 'up', alone or with the same\n"
        "options, starts them again with all they had. With --store memory, 'down' loses it all.\n"
        "--sync 100ms is faster, and what is not stopped in order counts as lost. Files and logs\n"
        "are in $XDG_STATE_HOME/sherd/NAME (without it: ~/.local/state/sherd/NAME), or --dir.\n"
        "The keeper listens on the port after the last node's. When its server dies, another\n"
        "takes over. Its state is in a folder that all servers share, or with --etcd in three\n"
        "etcd members, on the six ports after all others. --gateway serves Redis, memcached and\n"
        "HTTP clients on the three ports after the keeper's, and S3 clients on the first free\n"
        "port after etcd's; their settings are kept in s3.env. With --secure, all is encrypted,\n"
        "and commands that name the cluster act as its administrator, unless they have a\n"
        "--credential. --metrics gives each server, and then the gateway, a port for Prometheus,\n"
        "after the gateway's three.\n\n"
        "  sherd cluster up\n"
        "  sherd cluster up --gateway\n"
        "  sherd cluster up --gateway --metrics\n"
        "  sherd cluster up --secure\n"
        "  sherd cluster up --etcd\n"
        "  sherd cluster up --store memory\n"
        "  sherd cluster up --nodes 11 --code 8+3 --dir /tmp/eleven --base-port 7600\n",
    .options = SHAPE | CLI_TAKES(GATEWAY),
    .takes_no_ns = true,
    .run = run_up,
};

const struct cli_command cli_cluster_down = {
    .name = "cluster down",
    .arguments = "",
    .summary = "stops a local cluster; what it had in memory is gone",
    .help = "What a cluster has on disk stays there, unless --purge removes it. A cluster with\n"
            "--sync 100ms has two minutes to write it.\n\n"
            "  sherd cluster down\n"
            "  sherd cluster down --purge\n"
            "  sherd cluster down --dir /tmp/eleven\n",
    .options = CLI_TAKES(PURGE),
    .takes_no_ns = true,
    .run = run_down,
};

const struct cli_command cli_cluster_stop = {
    .name = "cluster stop",
    .arguments = "NODE",
    .summary = "stops a server in order (SIGTERM), as for a rolling restart",
    .help = "The node keeps what it has in memory. Returns when it has ended.\n\n"
            "  sherd cluster stop 2 && sherd cluster start 2\n",
    .words_min = 1,
    .words_max = 1,
    .takes_no_ns = true,
    .run = run_stop,
};

const struct cli_command cli_cluster_kill = {
    .name = "cluster kill",
    .arguments = "NODE",
    .summary = "kills a server (SIGKILL), to see what happens",
    .help =
        "What it had on disk stays there. In a cluster with --etcd, NODE may also be a member;\n"
        "'sherd cluster start' starts that again.\n\n"
        "  sherd cluster kill 2\n"
        "  sherd cluster kill etcd-1\n",
    .words_min = 1,
    .words_max = 1,
    .takes_no_ns = true,
    .run = run_kill,
};

const struct cli_command cli_cluster_start = {
    .name = "cluster start",
    .arguments = "[NODE]",
    .summary = "starts a server again, or all that are stopped",
    .help =
        "It goes on with what it had on disk and catches up; what it had only in memory\n"
        "is rebuilt. Returns when it answers; 'sherd recover NODE --watch' when it is whole.\n\n"
        "  sherd cluster start 2\n"
        "  sherd cluster start\n"
        "  sherd cluster start --gateway\n",
    .options = CLI_TAKES(GATEWAY),
    .words_max = 1,
    .takes_no_ns = true,
    .run = run_start,
};

const struct cli_command cli_cluster_wipe = {
    .name = "cluster wipe",
    .arguments = "NODE",
    .summary = "kills a server if it runs, and removes what it kept",
    .help = "  sherd cluster wipe 2 && sherd cluster start 2\n",
    .words_min = 1,
    .words_max = 1,
    .takes_no_ns = true,
    .run = run_wipe,
};
