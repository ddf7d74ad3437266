#include "client/cli/setup/bundle.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/access/keyset.h"
#include "client/cli/local/local.h"
#include "client/cli/local/text_file.h"

/* The folders are numbered: first these two, and then that of each node. */
enum { ADMIN, GATEWAY, FIRST_NODE };

struct bundle {
    const struct cli_options *options;
    const struct sherd_conf *conf;
    struct cli_backend backend;
    struct cli_keyset *keys;
};

const char *cli_bundle_state_dir(const struct cli_options *options)
{
    return options->state_dir != NULL ? options->state_dir : "/var/lib/sherd";
}

static const char *path_of(const struct bundle *b, size_t folder, const char *file,
                           char out[PATH_MAX])
{
    const char *dir = b->options->out;

    if (folder < FIRST_NODE)
        (void)snprintf(out, PATH_MAX, "%s/%s/%s", dir, folder == ADMIN ? "admin" : "gateway", file);
    else
        (void)snprintf(out, PATH_MAX, "%s/node-%zu/%s", dir, folder - FIRST_NODE, file);
    return out;
}

static const char *public_path_of(const struct bundle *b, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%s/cluster.conf", b->options->out);
    return out;
}

static const char *key_name_of(size_t folder)
{
    if (folder >= FIRST_NODE) return "node.key";
    return folder == ADMIN ? "admin.key" : "gateway.key";
}

/* ---- The texts ---- */

static void print_cluster(FILE *out, const struct sherd_conf *conf)
{
    (void)fprintf(out,
                  "# What all servers and clients of this cluster share. It holds no secret.\n"
                  "cluster = \"%s\"\ncode = \"%u+%u\"\nkeeper = \"%s\"\n",
                  conf->cluster, conf->k, conf->m, conf->keeper);
    if (conf->partitions != 0) (void)fprintf(out, "partitions = %u\n", conf->partitions);
    if (conf->straggler_ms != 0) (void)fprintf(out, "straggler_ms = %u\n", conf->straggler_ms);
    for (const struct sherd_conf_node *n = conf->nodes; n < conf->nodes + conf->node_count; n++) {
        (void)fprintf(out, "node %u { endpoint = \"%s\"", n->id, n->endpoint);
        if (n->zone[0] != '\0') (void)fprintf(out, " zone = \"%s\"", n->zone);
        if (n->weight != 1) (void)fprintf(out, " weight = %u", n->weight);
        (void)fputs(" }\n", out);
    }
}

static void print_backend(FILE *out, const struct bundle *b)
{
    if (b->backend.kind == CLI_BACKEND_FOLDER)
        (void)fprintf(out, "keeper_dir = \"%s/keeper\"\n", cli_bundle_state_dir(b->options));
    else if (b->backend.kind == CLI_BACKEND_EXISTING)
        (void)fprintf(out, "etcd = \"%s\"\n", b->backend.urls);
    else
        cli_etcd_plan_print_settings(&b->backend.plan, out);
}

static void print_server(FILE *out, const struct bundle *b, size_t node)
{
    const struct cli_options *o = b->options;
    const char *state_dir = cli_bundle_state_dir(o);

    (void)fprintf(out, "self = %zu\nstate_dir = \"%s/node-%zu\"\n", node, state_dir, node);
    print_backend(out, b);
    if (o->given & CLI_TAKES(STORE)) (void)fprintf(out, "store = \"%s\"\n", o->store);
    if (o->given & CLI_TAKES(MAX_MEMORY))
        (void)fprintf(out, "max_memory = \"%llu\"\n", (unsigned long long)o->max_memory_bytes);
    if (o->given & CLI_TAKES(MAX_DISK))
        (void)fprintf(out, "max_disk = \"%llu\"\n", (unsigned long long)o->max_disk_bytes);
}

static void print_own(FILE *out, const struct bundle *b, size_t folder)
{
    (void)fprintf(out, "include(\"cluster.conf\")\ncredential = \"%s\"\n", key_name_of(folder));
    if (folder >= FIRST_NODE)
        print_server(out, b, folder - FIRST_NODE);
    else
        (void)fprintf(out,
                      "# Whoever knows this can make tokens for any user. Keep this file secret.\n"
                      "jwt_secret = \"%s\"\n",
                      cli_keyset_jwt_secret(b->keys));
}

/* ---- The files. These functions return 0 or a negative errno. ---- */

/* Writes the sherd.conf of *folder, or for NULL a cluster.conf. */
static int write_conf(const struct bundle *b, const size_t *folder, const char *path)
{
    struct cli_text_file file;
    int rc = cli_text_file_begin(&file);

    if (rc != 0) return rc;
    if (folder != NULL)
        print_own(file.out, b, *folder);
    else
        print_cluster(file.out, b->conf);
    return cli_text_file_end(&file, path);
}

static int write_key(const struct bundle *b, size_t folder)
{
    char path[PATH_MAX];

    path_of(b, folder, key_name_of(folder), path);
    if (folder == ADMIN) return cli_keyset_write_admin(b->keys, path);
    if (folder == GATEWAY) return cli_keyset_write_gateway(b->keys, path);
    return cli_keyset_write_node(b->keys, folder - FIRST_NODE, path);
}

static int write_folder(const struct bundle *b, size_t folder)
{
    char path[PATH_MAX];
    int rc = mkdir(path_of(b, folder, "", path), 0700) == 0 ? write_key(b, folder) : -errno;

    if (folder >= FIRST_NODE && b->options->from != NULL) return rc;
    if (rc == 0 && folder != GATEWAY)
        rc = cli_etcd_plan_write_client(&b->backend.plan, path_of(b, folder, "", path),
                                        folder == ADMIN);
    if (rc == 0) rc = write_conf(b, NULL, path_of(b, folder, "cluster.conf", path));
    return rc != 0 ? rc : write_conf(b, &folder, path_of(b, folder, "sherd.conf", path));
}

static const char *member_path_of(const struct bundle *b, unsigned member, char out[PATH_MAX])
{
    char name[CLI_FOLDER_NAME_SIZE];

    (void)snprintf(out, PATH_MAX, "%s/%s", b->options->out,
                   cli_backend_folder(&b->backend, member, name));
    return out;
}

static int write_member(const struct bundle *b, unsigned member)
{
    const struct cli_etcd_plan *plan = &b->backend.plan;
    char dir[PATH_MAX];
    int rc = 0;

    member_path_of(b, member, dir);
    if (b->backend.kind == CLI_BACKEND_APART)
        rc = mkdir(dir, 0700) == 0 ? cli_authority_write(plan->authority, dir, false) : -errno;
    return rc != 0 ? rc : cli_etcd_plan_write_member(plan, member, dir, "etcd");
}

static int write_all(struct bundle *b)
{
    size_t count = FIRST_NODE + b->conf->node_count;
    unsigned members = b->backend.plan.count;
    struct cli_authority *authority = NULL;
    char path[PATH_MAX];
    int rc = cli_keyset_new(b->conf, &b->keys);

    if (rc == 0 && members > 0) rc = cli_authority_new(&authority);
    b->backend.plan.authority = authority;
    for (size_t i = 0; i < count && rc == 0; i++)
        rc = write_folder(b, i);
    for (unsigned i = 0; i < members && rc == 0; i++)
        rc = write_member(b, i);
    if (rc == 0) rc = write_conf(b, NULL, public_path_of(b, path));
    cli_authority_free(authority);
    cli_keyset_free(b->keys);
    for (size_t i = 0; i < count && rc != 0; i++)
        cli_local_remove(path_of(b, i, "", path));
    for (unsigned i = 0; i < members && rc != 0; i++)
        cli_local_remove(member_path_of(b, i, path));
    return rc;
}

static int check_empty(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *entry;
    int rc = 0;

    if (dir == NULL) return -errno;
    while (rc == 0 && (entry = readdir(dir)) != NULL)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) rc = -ENOTEMPTY;
    closedir(dir);
    return rc;
}

/* The lock keeps a second command from taking the folder for empty, and from cleaning up in it. */
static int fill(struct bundle *b)
{
    const char *dir = b->options->out;
    bool is_new = mkdir(dir, 0700) == 0;
    int lock = is_new || errno == EEXIST ? cli_local_lock_folder(dir) : -errno;
    int rc = lock < 0 ? lock : check_empty(dir);

    if (rc == 0) rc = write_all(b);
    if (rc != 0 && is_new && lock != -EWOULDBLOCK) rmdir(dir);
    if (lock >= 0) close(lock);
    return rc;
}

int cli_bundle_write(const struct cli *cli, const struct sherd_conf *conf,
                     const struct cli_backend *backend)
{
    struct bundle bundle = {.options = &cli->options, .conf = conf, .backend = *backend};
    sigset_t all, before;
    int rc;

    sigfillset(&all); /* Ctrl-C waits until the folder is whole */
    pthread_sigmask(SIG_BLOCK, &all, &before);
    rc = fill(&bundle);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc == 0) return 0;
    if (rc == -ELIBACC) return cli_fail(cli, CLI_ENVIRONMENT, CLI_NO_GNUTLS);
    if (rc == -ENOTEMPTY || rc == -EWOULDBLOCK)
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "%s is not empty, and may hold the keys of a cluster: choose another --out",
                        cli->options.out);
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot write in %s: %s", cli->options.out,
                    strerror(-rc));
}
