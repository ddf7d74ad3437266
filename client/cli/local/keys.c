#include "client/cli/local/keys.h"

#include <string.h>
#include <unistd.h>

#include "client/cli/access/keyfile.h"
#include "client/cli/access/keyset.h"

/* The files are numbered: first these, and then the key of each node. */
enum { JWT_CONF, GATEWAY_CONF, GATEWAY_KEY, ADMIN_KEY, FIRST_NODE_KEY };

static const char *path_of(const char *dir, unsigned file, char out[CLI_PATH_SIZE])
{
    static const char *const names[] = {"jwt.conf", "gateway.conf", "gateway.key", "admin.key"};

    if (file < FIRST_NODE_KEY)
        (void)snprintf(out, CLI_PATH_SIZE, "%.1000s/%s", dir, names[file]);
    else
        cli_place_file(dir, file - FIRST_NODE_KEY, "key", out);
    return out;
}

bool cli_keys_find(const char *dir, unsigned node_count, char out[CLI_PATH_SIZE])
{
    for (unsigned i = 0; i < FIRST_NODE_KEY + node_count; i++)
        if (access(path_of(dir, i, out), F_OK) == 0) return true;
    return false;
}

static int write_text(const char *dir, unsigned file, const char *text)
{
    char path[CLI_PATH_SIZE];

    return cli_private_file_write(path_of(dir, file, path),
                                  (struct sherd_bytes){text, strlen(text)});
}

int cli_keys_write(const char *dir, const struct sherd_conf *conf)
{
    char path[CLI_PATH_SIZE], jwt_line[2 * CLI_SECRET_TEXT_SIZE];
    struct cli_keyset *set = NULL;
    int rc = cli_keyset_new(conf, &set);

    if (rc != 0) return rc;
    (void)snprintf(jwt_line, sizeof(jwt_line), "jwt_secret = \"%s\"\n", cli_keyset_jwt_secret(set));
    rc = write_text(dir, JWT_CONF, jwt_line);
    if (rc == 0)
        rc = write_text(dir, GATEWAY_CONF,
                        "include(\"cluster.conf\")\ncredential = \"gateway.key\"\n");
    if (rc == 0) rc = cli_keyset_write_gateway(set, path_of(dir, GATEWAY_KEY, path));
    if (rc == 0) rc = cli_keyset_write_admin(set, path_of(dir, ADMIN_KEY, path));
    for (unsigned i = 0; i < conf->node_count && rc == 0; i++)
        rc = cli_keyset_write_node(set, i, path_of(dir, FIRST_NODE_KEY + i, path));
    cli_keyset_free(set);
    if (rc != 0) cli_keys_remove(dir, (unsigned)conf->node_count);
    return rc;
}

bool cli_keys_exist(const char *dir)
{
    char path[CLI_PATH_SIZE];

    return access(path_of(dir, FIRST_NODE_KEY, path), F_OK) == 0;
}

void cli_keys_remove(const char *dir, unsigned node_count)
{
    char path[CLI_PATH_SIZE];

    for (unsigned i = 0; i < FIRST_NODE_KEY + node_count; i++)
        (void)remove(path_of(dir, i, path));
}
