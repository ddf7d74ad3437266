#include "client/cli/local/layout.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/local/gateway.h"
#include "client/cli/local/keys.h"
#include "client/cli/local/local.h"
#include "client/cli/local/members.h"
#include "client/cli/local/origins.h"
#include "client/cli/local/registry.h"
#include "client/cli/local/s3_settings.h"
#include "client/cli/local/text_file.h"

static const char first_line[] = "# Written by 'sherd cluster up'; for servers and clients.\n";
static const char added_line[] = "# Added by 'sherd cluster add', to join at ";

bool cli_layout_is_on_disk(const struct cli *cli)
{
    return strcmp(sherd_conf_store_of(cli->options.store), "lmdb") == 0;
}

/* The keeper's port follows those of the nodes, and the gateway's follow the keeper's. */
static unsigned last_port(const struct cli_options *o)
{
    return (unsigned)(o->base_port + o->nodes) + (o->gateway ? CLI_GATEWAY_PORTS : 0);
}

/* The gateway's ports are left free. Its metrics port follows those of the nodes. */
static unsigned metrics_port(const struct cli_options *o, unsigned node)
{
    return (unsigned)(o->base_port + o->nodes) + CLI_GATEWAY_PORTS + 1 + node;
}

int cli_layout_check_storage(const struct cli *cli, unsigned *k, unsigned *m)
{
    const struct cli_options *o = &cli->options;

    if (sherd_parse_code(o->code, k, m) != 0)
        return cli_fail(cli, CLI_USAGE,
                        "--code must be K+M with K at least 1 and K+M at most %d, such as 4+2, not "
                        "'%.60s'",
                        SHERD_SLOTS_MAX, o->code);
    if (sherd_conf_store_of(o->store) == NULL)
        return cli_fail(cli, CLI_USAGE, "--store must be disk or memory, not '%.60s'", o->store);
    return 0;
}

int cli_layout_check(const struct cli *cli)
{
    const struct cli_options *o = &cli->options;
    unsigned long long first = o->base_port, last = last_port(o);
    unsigned k = 0, m = 0;
    int code = cli_layout_check_storage(cli, &k, &m);

    if (code == 0) code = cli_origins_check(cli);
    if (code != 0) return code;
    if (o->metrics) last = metrics_port(o, (unsigned)o->nodes);
    if (o->nodes < k + m)
        return cli_fail(cli, CLI_USAGE,
                        "code %u+%u needs at least %u nodes, not %llu: use --nodes %u or a smaller "
                        "code",
                        k, m, k + m, (unsigned long long)o->nodes, k + m);
    if (!sherd_conf_is_sync(o->sync))
        return cli_fail(cli, CLI_USAGE,
                        "--sync must be always, or a duration such as 100ms, not '%.60s'", o->sync);
    if ((o->given & CLI_TAKES(SYNC)) != 0 && !cli_layout_is_on_disk(cli))
        return cli_fail(cli, CLI_USAGE, "--sync is for --store disk: memory is never on the disk");
    if (last > UINT16_MAX)
        return cli_fail(cli, CLI_USAGE,
                        "ports %llu to %llu end beyond 65535: use a lower --base-port", first,
                        last);
    if (o->zones > o->nodes)
        return cli_fail(cli, CLI_USAGE, "%llu zones need at least as many nodes",
                        (unsigned long long)o->zones);
    return 0;
}

static int try_port(unsigned port)
{
    struct sockaddr_in address = cli_probe_address(port);
    int on = 1, rc = 0;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) return -errno;
    /* As the servers bind: what lingers from closed connections is no obstacle. */
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 || listen(fd, 1) != 0)
        rc = -errno;
    close(fd);
    return rc;
}

bool cli_layout_is_port_free(unsigned port) { return try_port(port) == 0; }

int cli_layout_check_port(const struct cli *cli, unsigned port, const char *advice)
{
    int rc = try_port(port);

    if (rc == -EADDRINUSE)
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "port %u is in use, by a local cluster ('sherd cluster list' shows "
                        "yours) or another program: %s",
                        port, advice);
    return rc == 0 ? 0
                   : cli_fail(cli, CLI_ENVIRONMENT, "port %u: %s; %s", port, strerror(-rc), advice);
}

int cli_layout_check_ports(const struct cli *cli)
{
    unsigned first = (unsigned)cli->options.base_port, last = last_port(&cli->options);
    int code = 0;

    for (unsigned port = first; port <= last && code == 0; port++)
        code = cli_layout_check_port(cli, port, "choose others with --base-port");
    for (unsigned i = 0; cli->options.metrics && i < cli->options.nodes && code == 0; i++)
        code = cli_layout_check_port(cli, metrics_port(&cli->options, i),
                                     "choose others with --base-port");
    return code;
}

int cli_layout_check_port_of(const struct cli *cli, const struct sherd_conf *conf, unsigned node)
{
    return cli_layout_check_port(cli, cli_probe_port(conf->nodes[node].endpoint),
                                 "stop that first");
}

/* ---- the files: cluster.conf is file 0, node-N.conf file N + 1 ---- */

/* The cluster is called as its folder is, as far as names may. */
static void name_of(const char *dir, char out[SHERD_CONF_CLUSTER_BYTES_MAX])
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    const char *slash = strrchr(dir, '/');

    snprintf(out, SHERD_CONF_CLUSTER_BYTES_MAX, "%.63s", slash != NULL ? slash + 1 : dir);
    for (char *c = out; *c != '\0'; c++)
        if (strchr(allowed, *c) == NULL) *c = '-';
    if (out[0] == '\0') snprintf(out, SHERD_CONF_CLUSTER_BYTES_MAX, "local");
}

static void print_cluster(FILE *file, const struct cli_options *o, const struct cli_place *place)
{
    unsigned long long port = o->base_port;
    char name[SHERD_CONF_CLUSTER_BYTES_MAX];

    name_of(place->dir, name);
    fprintf(file, "%scluster = \"%s\"\n", first_line, name);
    fprintf(file, "code = \"%s\"\nstore = \"%s\"\nsync = \"%s\"\n", o->code,
            sherd_conf_store_of(o->store), o->sync);
    if (o->secure) fputs(CLI_KEYS_CONF_LINES, file);
    cli_origins_print(file, o);
    fprintf(file, "keeper = \"tcp://127.0.0.1:%llu\"\n", port + o->nodes);
    for (uint64_t i = 0; i < o->nodes; i++) {
        fprintf(file, "node %llu { endpoint = \"tcp://127.0.0.1:%llu\"", (unsigned long long)i,
                port + i);
        if (o->zones > 0)
            fprintf(file, " zone = \"zone-%llu\"", (unsigned long long)(i % o->zones));
        fprintf(file, " }\n");
    }
}

static void print_node(FILE *file, const struct cli_options *o, const char *dir, unsigned node)
{
    fprintf(file, "include(\"cluster.conf\")\nself = %u\n", node);
    if (o->secure) fprintf(file, "credential = \"node-%u.key\"\n", node);
    fprintf(file, "state_dir = \"%s/node-%u.state\"\n", dir, node);
    if (!o->etcd) fprintf(file, "keeper_dir = \"%s/keeper\"\n", dir);
    if (o->metrics) fprintf(file, "metrics_port = %u\n", metrics_port(o, node));
    fprintf(file, "max_memory = \"%llu\"\n", (unsigned long long)o->max_memory_bytes);
    if (o->max_disk_bytes != 0)
        fprintf(file, "max_disk = \"%llu\"\n", (unsigned long long)o->max_disk_bytes);
    fprintf(file, "recovery_rate = \"%llu\"\n", (unsigned long long)o->recovery_rate_bytes);
    fprintf(file, "scrub_rate = \"%llu\"\n", (unsigned long long)o->scrub_rate_bytes);
}

static void print_file(FILE *file, const struct cli_options *o, const struct cli_place *place,
                       unsigned index)
{
    if (index == 0)
        print_cluster(file, o, place);
    else
        print_node(file, o, place->dir, index - 1);
}

static void path_of(const struct cli_place *place, unsigned index, char out[CLI_PATH_SIZE])
{
    if (index == 0)
        snprintf(out, CLI_PATH_SIZE, "%s", place->conf);
    else
        cli_place_file(place->dir, index - 1, "conf", out);
}

static void keeper_of(const struct cli_place *place, char out[CLI_PATH_SIZE])
{
    snprintf(out, CLI_PATH_SIZE, "%.1000s/keeper", place->dir);
}

bool cli_layout_has_map(const struct cli_place *place)
{
    char path[CLI_PATH_SIZE];

    snprintf(path, sizeof(path), "%.1000s/keeper/map", place->dir);
    return access(path, F_OK) == 0;
}

/* Synced, or a store might outlast it; servers sync the folder. 0 or negative errno. */
static int write_file(const struct cli_options *o, const struct cli_place *place, unsigned index)
{
    char path[CLI_PATH_SIZE];
    FILE *file;
    int failed;

    path_of(place, index, path);
    file = fopen(path, "we");
    if (file == NULL) return -errno;
    print_file(file, o, place, index);
    failed = ferror(file) ? EIO : 0;
    if (fflush(file) != 0 || fsync(fileno(file)) < 0) failed = errno;
    return fclose(file) != 0 ? -errno : -failed;
}

/* What is in the way would go with the cluster. */
static bool find_in_the_way(const struct cli_place *place, unsigned count, char out[CLI_PATH_SIZE])
{
    keeper_of(place, out);
    for (unsigned i = 0; i < count && access(out, F_OK) != 0; i++) {
        cli_place_file(place->dir, i, "conf", out);
        if (access(out, F_OK) != 0) cli_place_file(place->dir, i, "pid", out);
    }
    return access(out, F_OK) == 0;
}

static int write_keys(const struct cli_options *o, const char *dir)
{
    struct sherd_conf_node nodes[SHERD_NODES_MAX];
    struct sherd_conf conf = {.nodes = nodes, .node_count = o->nodes};

    for (unsigned i = 0; i < o->nodes; i++)
        snprintf(nodes[i].endpoint, sizeof(nodes[i].endpoint), "tcp://127.0.0.1:%u",
                 (unsigned)o->base_port + i);
    return cli_keys_write(dir, &conf);
}

int cli_layout_write(const struct cli *cli, const struct cli_place *place)
{
    char path[CLI_PATH_SIZE];
    int rc;

    if (find_in_the_way(place, (unsigned)cli->options.nodes, path) ||
        (cli->options.secure && cli_keys_find(place->dir, (unsigned)cli->options.nodes, path)))
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "%s is there already: choose another --dir, or remove it", path);
    if (strpbrk(place->dir, "\"\\$\n\r") != NULL)
        return cli_fail(cli, CLI_USAGE,
                        "the folder's name has a quote, a backslash or a '$', which configuration "
                        "files cannot hold: choose another --dir");
    rc = cli_local_make_folder(place->dir);
    keeper_of(place, path);
    if (rc == 0 && !cli->options.etcd && mkdir(path, 0700) != 0) rc = -errno;
    for (unsigned i = 0; i <= cli->options.nodes && rc == 0; i++)
        rc = write_file(&cli->options, place, i);
    if (rc == 0 && cli->options.secure) rc = write_keys(&cli->options, place->dir);
    if (rc == 0) {
        cli_registry_add(place->dir);
        return 0;
    }
    /* What was written would be in the way of everything. */
    for (unsigned i = 0; i <= cli->options.nodes; i++) {
        path_of(place, i, path);
        unlink(path);
    }
    keeper_of(place, path);
    rmdir(path);
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot write in %s: %s; choose another --dir",
                    place->dir, strerror(-rc));
}

static bool is_about_keeper(const char *line)
{
    return strncmp(line, "keeper_dir", strlen("keeper_dir")) == 0 ||
           strncmp(line, CLI_ETCD_INCLUDE, strlen(CLI_ETCD_INCLUDE)) == 0;
}

static const char *skip_keeper(const char *text)
{
    return is_about_keeper(text) ? strchr(text, '\n') + 1 : text;
}

static bool has_text(const char *path, const char *text)
{
    char line[CLI_TEXT_LINE_SIZE];
    FILE *file = fopen(path, "re");
    bool same = file != NULL;

    while (same && fgets(line, sizeof(line), file) != NULL) {
        if (is_about_keeper(line)) continue;
        text = skip_keeper(text);
        same = strncmp(text, line, strlen(line)) == 0;
        if (same) text += strlen(line);
    }
    if (file != NULL) fclose(file);
    return same && *text == '\0';
}

bool cli_layout_is_written(const struct cli *cli, const struct cli_place *place)
{
    bool same = !cli->options.etcd || cli_members_exist(place->dir);

    for (unsigned i = 0; i <= cli->options.nodes && same; i++) {
        char path[CLI_PATH_SIZE], *text = NULL;
        size_t size = 0;
        FILE *file = open_memstream(&text, &size);
        if (file == NULL) return false;
        print_file(file, &cli->options, place, i);
        path_of(place, i, path);
        same = fclose(file) == 0 && has_text(path, text);
        free(text);
    }
    return same;
}

int cli_layout_check_origin(const struct cli *cli, const struct cli_place *place)
{
    char line[sizeof(first_line)];
    FILE *file = fopen(place->conf, "re");
    bool is_ours = file != NULL && fgets(line, sizeof(line), file) && strcmp(line, first_line) == 0;

    if (file != NULL) fclose(file);
    if (is_ours) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT,
                    "%s was not written by 'sherd cluster up': it is left alone", place->conf);
}

/* By whatever path they are named. */
static bool lies_in(const char *path, const char *dir)
{
    char copy[CLI_PATH_SIZE];
    struct stat a, b;

    (void)snprintf(copy, sizeof(copy), "%s", path);
    return stat(dirname(copy), &a) == 0 && stat(dir, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

static bool is_link(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0 && S_ISLNK(status.st_mode);
}

/* False if the node's server would refuse the file. The server then says why. */
static bool load_node(const struct cli_place *place, unsigned node, struct sherd_conf *out)
{
    char path[CLI_PATH_SIZE], error[1];

    cli_place_file(place->dir, node, "conf", path);
    if (sherd_conf_load(path, out, error, sizeof(error)) != 0) return false;
    if (sherd_conf_prepare_server(out, error, sizeof(error)) == 0) return true;
    sherd_conf_fini(out);
    return false;
}

static unsigned count_founders(const char *dir, const struct sherd_conf *conf)
{
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    unsigned count = 0;

    while (count < conf->node_count && !cli_layout_find_added(dir, count, endpoint))
        count++;
    return count;
}

unsigned cli_layout_metrics_port(const struct cli_place *place, unsigned node)
{
    struct sherd_conf conf;
    bool is_gateway = node == CLI_GATEWAY_PROCESS;

    if (!load_node(place, is_gateway ? 0 : node, &conf)) return 0;

    unsigned port = conf.metrics.port;
    if (port != 0 && is_gateway) port += count_founders(place->dir, &conf);
    sherd_conf_fini(&conf);
    return port;
}

unsigned cli_layout_next_port(const struct cli_place *place, const struct sherd_conf *conf)
{
    unsigned last = cli_layout_metrics_port(place, CLI_GATEWAY_PROCESS);

    return (last != 0 ? last : cli_probe_port(conf->keeper) + CLI_GATEWAY_PORTS) + 1;
}

bool cli_layout_is_candidate(const struct cli_place *place, unsigned node)
{
    struct sherd_conf conf;

    if (!load_node(place, node, &conf)) return false;

    bool is_candidate = conf.keeper_dir[0] != '\0' || conf.etcd.urls[0] != '\0';
    sherd_conf_fini(&conf);
    return is_candidate;
}

int cli_layout_share_keeper(const struct cli *cli, const struct cli_place *place, unsigned node)
{
    char path[CLI_PATH_SIZE], first[CLI_PATH_SIZE];
    char value[CLI_TEXT_LINE_SIZE], line[CLI_TEXT_LINE_SIZE + 16];

    cli_place_file(place->dir, node, "conf", path);
    cli_place_file(place->dir, 0, "conf", first);
    if (access(path, F_OK) != 0 || cli_text_file_has_line(path, "keeper_dir") ||
        !cli_text_file_find_line(first, "keeper_dir", value))
        return 0;
    snprintf(line, sizeof(line), "keeper_dir%.*s\n", (int)strcspn(value, "\r\n"), value);

    int rc = cli_text_file_append(path, line);
    return rc == 0 ? 0 : cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(-rc));
}

/* The parent is synced, or a power failure could take the folder away with the store in it. 0 or
 * negative errno. */
static int make_durable_folder(const char *path, const char *parent)
{
    int fd, rc;

    if (mkdir(path, 0700) != 0) return errno == EEXIST ? 0 : -errno;
    fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return -errno;
    rc = fsync(fd) == 0 ? 0 : -errno;
    close(fd);
    return rc;
}

int cli_layout_make_state(const struct cli *cli, const struct cli_place *place, unsigned node)
{
    struct sherd_conf conf;
    int rc = 0, code = 0;

    if (!load_node(place, node, &conf)) return 0;
    if (strcmp(conf.store, "lmdb") == 0 || lies_in(conf.state_dir, place->dir))
        rc = make_durable_folder(conf.state_dir, place->dir);
    if (rc != 0)
        code = cli_fail(cli, CLI_ENVIRONMENT, "cannot make %s: %s", conf.state_dir, strerror(-rc));
    sherd_conf_fini(&conf);
    return code;
}

bool cli_layout_may_have_store(const struct cli_place *place, unsigned node)
{
    char suffix[32], path[CLI_PATH_SIZE];
    struct sherd_conf conf;

    cli_place_file(place->dir, node, "state", path);
    if (access(path, F_OK) != 0) return false;
    (void)snprintf(suffix, sizeof(suffix), "state/store-%u", node);
    cli_place_file(place->dir, node, suffix, path);
    if (access(path, F_OK) == 0 || !load_node(place, node, &conf)) return true;

    bool is_on_disk = strcmp(conf.store, "lmdb") == 0;
    sherd_conf_fini(&conf);
    return is_on_disk;
}

bool cli_layout_is_elsewhere(const struct cli_place *place, unsigned node)
{
    char path[CLI_PATH_SIZE];
    struct sherd_conf conf;
    bool is_here;

    cli_place_file(place->dir, node, "state", path);
    if (is_link(path)) return true;
    keeper_of(place, path);
    if (is_link(path)) return true;
    if (!load_node(place, node, &conf)) return false;
    is_here = lies_in(conf.state_dir, place->dir) &&
              (conf.keeper_dir[0] == '\0' || lies_in(conf.keeper_dir, place->dir));
    sherd_conf_fini(&conf);
    return !is_here;
}

static void remove_node(const char *dir, unsigned node)
{
    static const char *const suffixes[] = {"conf", "pid", "state", "removed"};
    char path[CLI_PATH_SIZE];

    for (size_t i = 0; i < LEN(suffixes); i++) {
        cli_place_file(dir, node, suffixes[i], path);
        cli_local_remove(path);
    }
}

void cli_layout_remove(const struct cli_place *place, unsigned node_count)
{
    char path[CLI_PATH_SIZE];

    cli_place_file(place->dir, 0, "conf", path);
    if (cli_text_file_has_line(path, CLI_ETCD_INCLUDE) || cli_members_exist(place->dir))
        cli_members_remove(place->dir);
    for (unsigned i = 0; i < node_count; i++)
        remove_node(place->dir, i);
    keeper_of(place, path);
    cli_local_remove(path);
    cli_local_remove(cli_s3_settings_path(place->dir, path));
    cli_place_file(place->dir, CLI_GATEWAY_PROCESS, "search", path);
    cli_local_remove(path);
    cli_local_remove(place->conf);
    if (cli_keys_exist(place->dir)) cli_keys_remove(place->dir, node_count);
}

/* ---- added nodes ---- */

static bool is_of_one_node(const char *line)
{
    static const char *const starts[] = {added_line, "self", "credential", "state_dir",
                                         "metrics_port"};

    line += strspn(line, " \t");
    for (size_t i = 0; i < LEN(starts); i++)
        if (strncmp(line, starts[i], strlen(starts[i])) == 0) return true;
    return false;
}

static void print_added(FILE *file, FILE *model, const char *dir, const struct cli_added_node *node)
{
    char line[CLI_TEXT_LINE_SIZE] = "";

    fprintf(file, "%s%s\n", added_line, node->endpoint);
    while (fgets(line, sizeof(line), model) != NULL)
        if (!is_of_one_node(line)) fprintf(file, "%.*s\n", (int)strcspn(line, "\r\n"), line);
    if (cli_keys_exist(dir)) fprintf(file, "credential = \"node-%u.key\"\n", node->id);
    fprintf(file, "state_dir = \"%s/node-%u.state\"\n", dir, node->id);
    if (node->metrics_port != 0) fprintf(file, "metrics_port = %u\n", node->metrics_port);
}

/* Clients take their seeds from that list, and its first nodes may all be removed. The list can
 * have no gaps. */
static int list_as_seed(const struct cli *cli, const struct cli_place *place,
                        const struct cli_added_node *node)
{
    char line[SHERD_ENDPOINT_BYTES_MAX + 32];
    struct sherd_conf conf;
    int code = cli_place_load(cli, place, &conf);

    if (code != 0) return code;
    snprintf(line, sizeof(line), "node %u { endpoint = \"%s\" }\n", node->id, node->endpoint);

    int rc = node->id == conf.node_count ? cli_text_file_append(place->conf, line) : 0;
    sherd_conf_fini(&conf);
    if (rc == 0) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", place->conf, strerror(-rc));
}

int cli_layout_add(const struct cli *cli, const struct cli_place *place, unsigned model,
                   const struct cli_added_node *node)
{
    char path[CLI_PATH_SIZE];
    struct cli_text_file file;

    cli_place_file(place->dir, model, "conf", path);

    FILE *from = fopen(path, "re");
    if (from == NULL) return cli_fail(cli, CLI_ENVIRONMENT, "%s: %s", path, strerror(errno));

    int rc = cli_text_file_begin(&file);
    if (rc == 0) print_added(file.out, from, place->dir, node);
    fclose(from);
    remove_node(place->dir, node->id);
    cli_place_file(place->dir, node->id, "conf", path);
    if (rc == 0) rc = cli_text_file_end(&file, path);
    if (rc == 0) return list_as_seed(cli, place, node);
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(-rc));
}

bool cli_layout_find_added(const char *dir, unsigned node, char out[SHERD_ENDPOINT_BYTES_MAX])
{
    char path[CLI_PATH_SIZE], rest[CLI_TEXT_LINE_SIZE];

    cli_place_file(dir, node, "conf", path);
    if (!cli_text_file_find_line(path, added_line, rest)) return false;
    snprintf(out, SHERD_ENDPOINT_BYTES_MAX, "%.*s", (int)strcspn(rest, " \r\n"), rest);
    return true;
}

int cli_layout_load(const struct cli *cli, const struct cli_place *place, struct sherd_conf *out)
{
    int code = cli_place_load(cli, place, out);

    if (code != 0) return code;

    struct sherd_conf_node *nodes = calloc(SHERD_NODES_MAX, sizeof(*nodes));
    if (nodes == NULL) {
        sherd_conf_fini(out);
        return cli_fail_errno(cli, -ENOMEM);
    }
    for (size_t i = 0; i < out->node_count; i++)
        nodes[i] = out->nodes[i];
    free(out->nodes);
    out->nodes = nodes;
    for (unsigned i = 0; i < SHERD_NODES_MAX; i++)
        if (cli_layout_find_added(place->dir, i, nodes[i].endpoint) && i >= out->node_count)
            out->node_count = i + 1;
    return 0;
}
