/* init.c - `cluster init`: checks what is asked for, and says what to do with the result. */
#include <string.h>

#include "client/base/conf_values.h"
#include "client/cli/commands.h"
#include "client/cli/local/layout.h"
#include "client/cli/setup/bundle.h"
#include "client/cli/setup/hosts.h"

/* Options that describe a new cluster. */
#define SHAPE                                                                       \
    (CLI_TAKES(HOSTS) | CLI_TAKES(CODE) | CLI_TAKES(STATE_DIR) | CLI_TAKES(STORE) | \
     CLI_TAKES(MAX_MEMORY) | CLI_TAKES(MAX_DISK) | CLI_TAKES(ETCD) | CLI_TAKES(ETCD_URLS))
#define EXISTING (CLI_TAKES(DIR) | CLI_TAKES(CONF) | CLI_TAKES(SEEDS) | CLI_TAKES(CREDENTIAL))

enum { FOLDER_BYTES_MAX = CLI_PATH_SIZE - 64 }; /* leaves space for the names of files in it */

static int check_options(const struct cli *cli)
{
    const struct cli_options *o = &cli->options;
    const char *state_dir = cli_bundle_state_dir(o);

    if (o->given & EXISTING)
        return cli_fail(cli, CLI_USAGE,
                        "takes no --dir, --conf, --seeds or --credential: --out names the folder "
                        "to write, and --from an existing cluster");
    if (o->hosts == NULL && o->from == NULL)
        return cli_fail(cli, CLI_USAGE,
                        "--hosts H1,H2,... is missing; see 'sherd help cluster init'");
    if (o->from != NULL && (o->given & (SHAPE | CLI_TAKES(NAME))))
        return cli_fail(cli, CLI_USAGE,
                        "--from keeps the cluster's settings, and takes only --out");
    if (o->out == NULL || o->out[0] == '\0' || o->out[0] == '-' || strchr(o->out, '\n') != NULL ||
        strlen(o->out) > FOLDER_BYTES_MAX)
        return cli_fail(cli, CLI_USAGE, "--out must name a new or empty folder for the keys");
    if (o->name != NULL && !sherd_conf_is_name(o->name))
        return cli_fail(cli, CLI_USAGE, "--name must be 1 to 63 letters, digits, '.', '_' or '-'");
    for (const char *c = state_dir; *c != '\0'; c++)
        if ((unsigned char)*c < ' ' || strchr("\"\\$\x7f", *c) != NULL)
            return cli_fail(cli, CLI_USAGE,
                            "--state-dir has a quote, a backslash, a '$' or a control character, "
                            "which configuration files cannot hold");
    if (state_dir[0] != '/' || strlen(state_dir) > FOLDER_BYTES_MAX)
        return cli_fail(cli, CLI_USAGE, "--state-dir must be an absolute path of at most %d bytes",
                        FOLDER_BYTES_MAX);
    return 0;
}

static int describe_new(const struct cli *cli, struct sherd_conf *conf, struct cli_backend *backend)
{
    const struct cli_options *o = &cli->options;
    int code = cli_layout_check_storage(cli, &conf->k, &conf->m);

    if (code == 0) code = cli_hosts_parse(cli, o->hosts, conf);
    if (code != 0) return code;
    if (conf->node_count < conf->k + conf->m)
        return cli_fail(cli, CLI_USAGE,
                        "code %u+%u needs at least %u nodes, not %zu: give more --hosts or a "
                        "smaller --code",
                        conf->k, conf->m, conf->k + conf->m, conf->node_count);
    (void)snprintf(conf->cluster, sizeof(conf->cluster), "%s", o->name != NULL ? o->name : "sherd");
    return cli_backend_choose(cli, conf, backend);
}

static int describe_existing(const struct cli *cli, struct sherd_conf *conf)
{
    char error[CLI_PATH_SIZE] = "";

    if (sherd_conf_load(cli->options.from, conf, error, sizeof(error)) == 0) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT, "%s", error);
}

/* ---- What to run where. `dir` is --out as a word of a shell. ---- */

static void print_copy(const char *dir, const struct sherd_conf_node *node, const char *file)
{
    char host[CLI_HOST_SIZE], word[CLI_WORD_SIZE];

    printf("  scp -rp %s/node-%u%s %s:\n", dir, node->id, file,
           cli_shell_word(word, cli_probe_host(node->endpoint, host)));
}

static void print_members(const struct cli_backend *backend, const char *dir)
{
    char folder[CLI_FOLDER_NAME_SIZE], word[CLI_WORD_SIZE];

    for (unsigned i = 0; i < backend->plan.count && backend->kind == CLI_BACKEND_APART; i++)
        printf("  scp -rp %s/%s %s:\n", dir, cli_backend_folder(backend, i, folder),
               cli_shell_word(word, backend->plan.members[i].host));
    puts("\n2. Start etcd (3.4 or later; Debian: etcd-server), which stays in the foreground.");
    for (unsigned i = 0; i < backend->plan.count; i++)
        printf("On %s:\n  env -C %s etcd --config-file etcd.yaml\n", backend->plan.members[i].host,
               cli_backend_folder(backend, i, folder));
    fputs("Then start", stdout);
}

static void print_keeper(const struct sherd_conf *conf, const struct cli_backend *backend)
{
    printf("Any server can be the keeper, on port %u of its host.\n", cli_probe_port(conf->keeper));
    if (backend->kind == CLI_BACKEND_FOLDER)
        puts("All nodes are on one machine, so they share the keeper's folder; --etcd uses etcd.");
    if (backend->kind == CLI_BACKEND_EXISTING)
        puts(
            "If your etcd needs them, add etcd_ca_path, etcd_cert_path and etcd_key_path, or\n"
            "etcd_user and etcd_password, to each node's sherd.conf. It must compact its history.");
    for (unsigned i = 0; i < backend->plan.count; i++)
        printf("etcd-%u listens on the ports %u and %u of %s.\n", i, backend->plan.members[i].port,
               backend->plan.members[i].port + 1, backend->plan.members[i].host);
    if (backend->plan.count > 0 && !cli_backend_survives_host(backend))
        puts("etcd is on fewer than three hosts: the loss of one can leave the cluster without a "
             "keeper.");
}

static void print_new(const struct cli *cli, const struct sherd_conf *conf,
                      const struct cli_backend *backend, const char *dir)
{
    char host[CLI_HOST_SIZE], state_dir[CLI_WORD_SIZE];

    cli_shell_word(state_dir, cli_bundle_state_dir(&cli->options));
    puts("1. Copy each folder to its host:");
    for (size_t i = 0; i < conf->node_count; i++)
        print_copy(dir, &conf->nodes[i], "");
    if (backend->plan.count > 0)
        print_members(backend, dir);
    else
        fputs("\n2. Start", stdout);
    puts(" the servers, which stay in the foreground. Give --init the first time only.");
    for (size_t i = 0; i < conf->node_count; i++) {
        printf("On %s:\n  mkdir -p %s/node-%zu", cli_probe_host(conf->nodes[i].endpoint, host),
               state_dir, i);
        if (backend->kind == CLI_BACKEND_FOLDER) printf(" %s/keeper", state_dir);
        printf("\n  sherd-server --config node-%zu/sherd.conf%s\n", i, i == 0 ? " --init" : "");
    }
    puts("On a host with the Debian packages, run this instead (docs/packages.md):\n"
         "  sudo install -g sherd -m 640 node-N/* /etc/sherd/server/\n"
         "  echo ONCE=--init | sudo tee /run/sherd-server.once    # on node 0 only\n"
         "  sudo systemctl enable --now sherd-server");
    if (backend->kind == CLI_BACKEND_ON_NODES) puts("That also starts the host's etcd member.");
    print_keeper(conf, backend);
    if (cli_hosts_repeat(conf) && (cli->options.given & CLI_TAKES(MAX_MEMORY)) == 0)
        puts("Some nodes share a host: set max_memory in their sherd.conf, or each may take three\n"
             "quarters of its memory.");
}

static void print_existing(const struct sherd_conf *conf, const char *dir)
{
    puts("1. Copy each node's key to its host, and move it beside the file that the server's\n"
         "--config names:");
    for (size_t i = 0; i < conf->node_count; i++)
        print_copy(dir, &conf->nodes[i], "/node.key");
    puts(
        "\n2. Stop all servers with SIGTERM: one with these keys cannot talk to one without them.\n"
        "Data that is kept only in memory is lost by that. At the end of each of those files, add\n"
        "  credential = \"node.key\"\n"
        "and remove security = \"none\". Then start all servers again, without --init.");
}

static int print_result(const struct cli *cli, const struct sherd_conf *conf,
                        const struct cli_backend *backend)
{
    char dir[CLI_WORD_SIZE], nodes[CLI_COUNT_TEXT];

    if (cli->options.json)
        return cli_print_json(json_pack("{s:o, s:i, s:s}", "dir", cli_json_text(cli->options.out),
                                        "nodes", (int)conf->node_count, "keeper", conf->keeper));
    cli_shell_word(dir, cli->options.out);
    printf("%s has the keys for %s at %u+%u. Keep it secret.\n\n", dir,
           cli_show_count(nodes, conf->node_count, "node"), conf->k, conf->m);
    if (cli->options.from == NULL)
        print_new(cli, conf, backend, dir);
    else
        print_existing(conf, dir);
    printf(
        "\n3. Here, as the administrator, wait for the cluster and add its users:\n"
        "  export SHERD_CONF=%s/admin/sherd.conf\n"
        "  sherd status --wait 1min\n"
        "  sherd user add NAME --role writer\n"
        "\n4. For Redis, memcached or HTTP clients, copy %s/gateway to their host, and run there:\n"
        "  sherd-gateway --conf gateway/sherd.conf --redis 127.0.0.1:6379\n",
        dir, dir);
    return CLI_OK;
}

static int run_init(struct cli *cli)
{
    struct sherd_conf conf = {0};
    struct cli_backend backend = {0};
    int code = check_options(cli);

    if (code != 0) return code;
    code = cli->options.from != NULL ? describe_existing(cli, &conf)
                                     : describe_new(cli, &conf, &backend);
    if (code == 0) code = cli_bundle_write(cli, &conf, &backend);
    if (code == 0) code = print_result(cli, &conf, &backend);
    sherd_conf_fini(&conf);
    return code;
}

const struct cli_command cli_cluster_init = {
    .name = "cluster init",
    .arguments = "",
    .summary = "writes the configuration and the keys of a cluster on real hosts",
    .help =
        "Writes a folder for each node, one for the first administrator and one for a gateway\n"
        "into --out, which must be new or empty, and prints what to run where. It contacts no\n"
        "host. A host is a name, an IPv4 address or an IPv6 address ([fd00::1]:7500 with a port),\n"
        "and may repeat with different ports. Any server can be the keeper, on port 7599;\n"
        "if the nodes' highest port is not 7500, on the port after that. --name names the\n"
        "cluster. Without --max-memory, a server may use three quarters of its host's memory.\n"
        "The keeper's state is in etcd. Three hosts get the files of a member, which listens with\n"
        "TLS on the two ports after the keeper's. Nodes on one machine share a folder instead,\n"
        "unless you give --etcd. --etcd-urls uses an etcd that exists; together with --etcd, it\n"
        "says where the new members are to be.\n"
        "With --from, the nodes get only keys, and keep their configuration and their data.\n\n"
        "  sherd cluster init --hosts db1,db2,db3,db4,db5,db6 --code 4+2 --out prod\n"
        "  sherd cluster init --hosts db1=rack-a,db2=rack-b,db3=rack-c --code 2+1 --out prod\n"
        "  sherd cluster init --hosts db1,db2,db3 --code 2+1 --etcd-urls https://e1:2379 --out "
        "prod\n"
        "  sherd cluster init --from /etc/sherd/cluster.conf --out keys\n",
    .options = SHAPE | CLI_TAKES(FROM) | CLI_TAKES(OUT),
    .takes_no_ns = true,
    .run = run_init,
};
