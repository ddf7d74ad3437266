/* add.c - cluster add: one more node for a running local cluster. */
#include <errno.h>
#include <sherd/nodes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/access/user_file.h"
#include "client/cli/commands.h"
#include "client/cli/local/etcd_plan.h"
#include "client/cli/local/keys.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/local.h"
#include "client/cli/local/s3_settings.h"
#include "client/cli/local/servers.h"

enum {
    CHANGE_MS = 10000, /* long enough for another keeper to take over */
    SPREAD_MS = 2000,
};

static const struct sherd_bytes no_subject = {"", 0};

struct addition {
    const struct cli *cli;
    struct cli_servers servers;
    struct cli_session session;
    unsigned model; /* the node whose settings the new one gets */
    struct cli_added_node node;
};

/* Removed nodes count, because a node at the same endpoint would get their id. */
static bool is_in_map(const struct sherd_client *client, unsigned port)
{
    struct sherd_member_info info;

    for (uint16_t i = 0; sherd_member_describe(client, i, &info); i++)
        if (cli_probe_port(info.endpoint) == port) return true;
    return false;
}

/* etcd's ports are left free, as the cluster can get members later. A metrics port follows that of
 * its node. */
static int choose_ports(struct addition *a)
{
    const struct cli_place *place = &a->servers.place;
    unsigned ports = cli_layout_metrics_port(place, a->model) != 0 ? 2 : 1;
    unsigned first =
        cli_layout_next_port(place, &a->servers.conf) + CLI_MEMBERS_MAX * CLI_MEMBER_PORTS;
    unsigned s3_port = cli_s3_settings_port(place->dir);

    for (unsigned port = first, last; (last = port + ports - 1) <= UINT16_MAX; port += ports) {
        if (port == s3_port || last == s3_port || is_in_map(a->session.client, port) ||
            !cli_layout_is_port_free(port) || !cli_layout_is_port_free(last))
            continue;
        (void)snprintf(a->node.endpoint, sizeof(a->node.endpoint), "tcp://127.0.0.1:%u", port);
        a->node.metrics_port = ports == 2 ? last : 0;
        return 0;
    }
    return cli_fail(a->cli, CLI_ENVIRONMENT, "no port from %u on is free", first);
}

static int check(const struct cli *cli, int rc, enum sherd_outcome outcome)
{
    if (rc != 0) return cli_fail_errno(cli, rc);
    return outcome == SHERD_OK ? 0 : cli_fail_outcome(cli, no_subject, outcome);
}

static int enter_in_map(struct addition *a)
{
    const struct cli_options *o = &a->cli->options;
    struct sherd_member_spec spec = {
        .endpoint = a->node.endpoint, .zone = o->zone, .weight = (unsigned)o->weight};
    struct sherd_member_result result = {0};
    int rc = sherd_member_add(a->session.client, &spec, &result);

    a->node.id = result.node;
    if (rc == 0 && result.outcome != SHERD_OK && result.why[0] != '\0')
        return cli_report(a->cli, result.outcome, NULL, result.why);
    return check(a->cli, rc, result.outcome);
}

/* A user of that name is left from a node that had this id, and gets new keys. */
static int make_user(struct addition *a, const struct sherd_user_list *list)
{
    const struct sherd_roster roster = {.users = list->users, .count = list->count};
    struct sherd_user user = {.role = SHERD_ROLE_NODE};
    enum sherd_outcome outcome = SHERD_OK;
    char path[CLI_PATH_SIZE];
    bool is_behind[SHERD_NODES_MAX];

    (void)snprintf(user.name, sizeof(user.name), "node-%u", a->node.id);
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->users[i].name, user.name) != 0) continue;
        if (list->users[i].role != SHERD_ROLE_NODE && list->users[i].role != SHERD_ROLE_NONE)
            return cli_fail(a->cli, CLI_ENVIRONMENT, "the user %s is no node: revoke it first",
                            user.name);
        user.changed_ms = list->users[i].changed_ms;
    }
    cli_place_file(a->servers.place.dir, a->node.id, "key", path);
    cli_local_remove(path);

    int code = cli_user_file_write(a->cli, &a->session, &roster, path, &user);
    if (code != 0) return code;

    int rc = sherd_user_store(a->session.client, &user, &outcome);
    /* A server that is refused gives up, so the running nodes are to know its key first. */
    if (rc == 0 && outcome == SHERD_OK)
        rc = sherd_user_await(a->session.client, &user, SPREAD_MS, is_behind, a->node.id);
    code = check(a->cli, rc, outcome);
    if (code != 0) cli_local_remove(path);
    return code;
}

static int make_credential(struct addition *a)
{
    struct sherd_user_list list = {0};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_user_list_update(a->session.client, &list, &outcome);
    int code = check(a->cli, rc, outcome);

    if (code == 0) code = make_user(a, &list);
    free(list.users);
    return code;
}

/* Enters the node in the map, and writes its files. If that fails, it takes the node out again. */
static int prepare(struct addition *a)
{
    struct sherd_cluster_info info;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    int rc = sherd_cluster_describe(a->session.client, &outcome, &info);
    int code = check(a->cli, rc, outcome);

    if (code == 0) code = choose_ports(a);
    if (code == 0) code = enter_in_map(a);
    if (code != 0) return code;
    if (cli_keys_exist(a->servers.place.dir)) code = make_credential(a);
    if (code == 0) code = cli_layout_add(a->cli, &a->servers.place, a->model, &a->node);
    if (code != 0)
        sherd_member_remove(a->session.client, a->node.id, &(struct sherd_member_result){0});
    return code;
}

/* Only a node's credential has the cluster's secret key, which the new one needs. */
static int prepare_as_node(struct addition *a)
{
    struct cli_place place = a->servers.place;
    char key[CLI_PATH_SIZE];

    while (a->model < a->servers.conf.node_count &&
           (!cli_servers_has(&a->servers, a->model) || cli_probe_pid(place.dir, a->model) == 0))
        a->model++;
    if (a->model == a->servers.conf.node_count)
        return cli_fail(a->cli, CLI_ENVIRONMENT,
                        "the cluster in %s is not running: 'sherd cluster up' starts it",
                        place.dir);
    cli_place_file(place.dir, a->model, "key", key);
    if (cli_keys_exist(place.dir)) place.credential = key;

    int code = cli_servers_check_folder(a->cli, &a->servers, a->model);
    if (code == 0) code = cli_session_open_at(a->cli, &place, CHANGE_MS, &a->session);
    if (code != 0) return code;
    code = prepare(a);
    cli_session_close(&a->session);
    return code;
}

static int print_added(const struct addition *a)
{
    const struct cli_added_node *node = &a->node;
    json_t *metrics = node->metrics_port ? json_sprintf("127.0.0.1:%u", node->metrics_port) : NULL;

    if (a->cli->options.json)
        return cli_print_json(json_pack(
            "{s:s, s:i, s:s, s:i, s:i, s:o*}", "outcome", "OK", "node", (int)node->id, "endpoint",
            node->endpoint, "port", (int)cli_probe_port(node->endpoint), "pid",
            (int)cli_probe_pid(a->servers.place.dir, node->id), "metrics", metrics));
    printf("node %u added at %s; 'sherd rebalance status' shows how data moves to it\n", node->id,
           node->endpoint);
    if (metrics != NULL) printf("metrics: http://%s/metrics\n", json_string_value(metrics));
    json_decref(metrics);
    return CLI_OK;
}

/* A node that does not start stays a member, for `cluster start` or `node remove`. */
static int start(struct addition *a)
{
    int code = cli_servers_load(a->cli, &a->servers);

    if (code != 0) return code;
    code = cli_servers_spawn(a->cli, &a->servers, a->node.id, false);
    if (code == 0) code = cli_servers_await(a->cli, &a->servers, a->node.id, a->node.id, true);
    sherd_conf_fini(&a->servers.conf);
    return code != 0 ? code : print_added(a);
}

static int run_add(struct cli *cli)
{
    struct addition a = {.cli = cli};
    int code = cli_servers_open(cli, &a.servers);

    if (code != 0) return code;
    cli_servers_catch_interrupts();

    int lock = cli_local_lock_folder(a.servers.place.dir);
    if (lock == -EWOULDBLOCK)
        code = cli_fail(cli, CLI_ENVIRONMENT, "another command is starting servers in %s",
                        a.servers.place.dir);
    if (code == 0) code = prepare_as_node(&a);
    sherd_conf_fini(&a.servers.conf);
    if (code == 0) code = start(&a);
    if (lock >= 0) close(lock);
    return code;
}

const struct cli_command cli_cluster_add = {
    .name = "cluster add",
    .arguments = "",
    .summary = "adds a node to a running local cluster",
    .help = "Starts one more server on a free port, with the settings of the others. Returns when\n"
            "it answers; data then moves to it. 'sherd node remove' takes a node out.\n\n"
            "  sherd cluster add\n"
            "  sherd cluster add --zone zone-1 --weight 2\n",
    .options = CLI_TAKES(ZONE) | CLI_TAKES(WEIGHT),
    .takes_no_ns = true,
    .run = run_add,
};
