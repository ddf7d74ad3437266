/* cluster_list.c - cluster list: which local clusters there are. */
#include <dirent.h>
#include <unistd.h>

#include "client/cli/commands.h"
#include "client/cli/local/gateway.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/local.h"
#include "client/cli/local/members.h"
#include "client/cli/local/registry.h"
#include "client/cli/local/servers.h"

static json_t *json_of_node(const char *dir, const struct sherd_conf *conf, unsigned node)
{
    pid_t pid = cli_probe_pid(dir, node);

    return json_pack(
        "{s:i, s:o, s:i, s:s}", "id", (int)node, "pid", pid == 0 ? json_null() : json_integer(pid),
        "port", (int)cli_probe_port(conf->nodes[node].endpoint), "state",
        pid == 0 && cli_servers_is_removed(dir, node) ? "removed" : cli_local_state_of(pid));
}

static json_t *json_of_local(const char *dir, const struct sherd_conf *conf, json_t *gateway)
{
    json_t *nodes = json_array();
    char code[16];

    for (unsigned i = 0; i < conf->node_count; i++)
        if (cli_layout_has_node(conf, i)) json_array_append_new(nodes, json_of_node(dir, conf, i));
    snprintf(code, sizeof(code), "%u+%u", conf->k, conf->m);
    return json_pack("{s:o, s:s, s:o, s:o*, s:o*}", "dir", cli_json_text(dir), "code", code,
                     "nodes", nodes, "gateway", gateway, "etcd", cli_members_describe(dir));
}

static void print_local(const json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes"), *node;
    size_t i;

    printf("%s  code %s\n", json_string_value(json_object_get(cluster, "dir")),
           json_string_value(json_object_get(cluster, "code")));
    json_array_foreach(nodes, i, node)
    {
        printf("  node %-3d port %-5d %-9s", (int)json_integer_value(json_object_get(node, "id")),
               (int)json_integer_value(json_object_get(node, "port")),
               json_string_value(json_object_get(node, "state")));
        if (json_is_integer(json_object_get(node, "pid")))
            printf(" pid %d", (int)json_integer_value(json_object_get(node, "pid")));
        putchar('\n');
    }
    cli_members_print(json_object_get(cluster, "etcd"));
    cli_gateway_print_line(json_object_get(cluster, "gateway"));
}

/* Adds a cluster to the list; one whose configuration is broken is left out, with a report. */
static int add_local(const struct cli *cli, const struct cli_place *place, json_t *list)
{
    struct cli_servers servers = {.place = *place};
    int code = cli_layout_load(cli, place, &servers.conf);

    if (code != 0) return code;
    cli_servers_note_removals(&servers);
    json_array_append_new(
        list, json_of_local(place->dir, &servers.conf, cli_gateway_describe(cli, place)));
    sherd_conf_fini(&servers.conf);
    return 0;
}

struct list {
    const struct cli *cli;
    json_t *clusters;
};

static void add_dir(void *context, const char *dir)
{
    const struct list *list = context;
    struct cli_place place = {0};

    snprintf(place.dir, sizeof(place.dir), "%.1000s", dir);
    snprintf(place.conf, sizeof(place.conf), "%.1000s/cluster.conf", dir);
    if (access(place.conf, F_OK) == 0) add_local(list->cli, &place, list->clusters);
}

static int add_all(const struct cli *cli, json_t *clusters)
{
    struct list list = {cli, clusters};
    char home[CLI_PATH_SIZE];
    int code = cli_place_home(cli, home);
    DIR *folder = code == 0 ? opendir(home) : NULL;
    const struct dirent *entry;

    while (folder != NULL && (entry = readdir(folder)) != NULL) {
        char dir[CLI_PATH_SIZE];
        snprintf(dir, sizeof(dir), "%.700s/%s", home, entry->d_name);
        if (entry->d_name[0] != '.') add_dir(&list, dir);
    }
    if (folder != NULL) closedir(folder);
    cli_registry_each(add_dir, &list);
    return code;
}

static int run_list(struct cli *cli)
{
    bool is_named = cli->options.dir != NULL || cli->options.name != NULL ||
                    cli->options.conf != NULL || cli->options.seeds != NULL;
    json_t *list = json_array();
    struct cli_place place;
    const json_t *cluster;
    size_t i;
    int code;

    if (is_named) {
        code = cli_place_find_local(cli, &place);
        if (code == 0) code = add_local(cli, &place, list);
    } else {
        code = add_all(cli, list);
    }
    if (code == 0 && cli->options.json) return cli_print_json(json_pack("{s:o}", "clusters", list));
    if (code == 0 && json_array_size(list) == 0)
        puts("no local clusters; 'sherd cluster up' starts one");
    if (code == 0) json_array_foreach(list, i, cluster) print_local(cluster);
    json_decref(list);
    return code;
}

const struct cli_command cli_cluster_list = {
    .name = "cluster list",
    .arguments = "",
    .summary = "local clusters, their servers' processes and ports",
    .help = "All local clusters that this user started, or the one of --dir or --name.\n\n"
            "  sherd cluster list\n"
            "  sherd cluster list --dir /tmp/eleven --json\n",
    .run = run_list,
};
