#include "client/cli/access/user_file.h"

#include <errno.h>
#include <sherd/nodes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "client/access/credential.h"
#include "client/cli/access/keyfile.h"

/* A node needs to know only the nodes at first, because it fetches the others before it listens.
 * Its own record is dated so early that the one that the keeper stores supersedes it. */
static int encode_nodes(const struct sherd_roster *roster, const struct sherd_user *node,
                        void **out, size_t *size)
{
    struct sherd_roster nodes = {0};
    struct sherd_user own = *node;

    own.changed_ms = 1;

    int rc = sherd_roster_put(&nodes, &own);
    for (size_t i = 0; rc >= 0 && i < roster->count; i++)
        if (roster->users[i].role == SHERD_ROLE_NODE &&
            strcmp(roster->users[i].name, own.name) != 0)
            rc = sherd_roster_put(&nodes, &roster->users[i]);
    if (rc >= 0) rc = sherd_roster_encode(nodes.users, nodes.count, out, size);
    sherd_roster_fini(&nodes);
    return rc;
}

/* Returns the endpoints of all nodes, separated by commas, or NULL if there is no memory. */
static char *seeds_of(const struct cli_session *session)
{
    size_t count = cli_session_node_count(session);
    char *seeds = calloc(count + 1, SHERD_ENDPOINT_BYTES_MAX);
    char *end = seeds;
    struct sherd_node_info node;

    for (uint16_t i = 0; seeds != NULL && sherd_node_describe(session->client, i, &node); i++) {
        if (sherd_member_is_removed(session->client, i)) continue;
        if (end != seeds) *end++ = ',';
        end = stpcpy(end, node.endpoint);
    }
    return seeds;
}

/* `own` is NULL in a cluster without keys. Returns 0 or a negative errno. */
static int write_file(const struct sherd_credential *own, const struct cli_session *session,
                      const struct sherd_roster *roster, const char *path, struct sherd_user *user)
{
    struct cli_secrets secrets = {0};
    struct cli_keyfile keyfile = {.user = user->name, .secrets = &secrets};
    char *seeds = seeds_of(session);
    void *nodes = NULL;
    int rc = seeds != NULL ? cli_secrets_make(&secrets) : -ENOMEM;

    if (user->role == SHERD_ROLE_NODE) memset(secrets.password, 0, sizeof(secrets.password));
    cli_secrets_apply(&secrets, user);
    if (own == NULL) {
        memset(user->public_key, 0, sizeof(user->public_key));
    } else if (user->prefix[0] == '\0') {
        keyfile.cluster_key = own->keys.cluster_key;
        keyfile.seeds = seeds;
    }
    if (rc == 0 && own != NULL && user->role == SHERD_ROLE_NODE) {
        rc = encode_nodes(roster, user, &nodes, &keyfile.users.size);
        keyfile.users.data = nodes;
        keyfile.cluster_secret = own->cluster_secret;
    }
    if (rc == 0) rc = cli_keyfile_write(path, &keyfile);
    cli_secrets_wipe(&secrets);
    free(nodes);
    free(seeds);
    return rc;
}

int cli_user_file_write(const struct cli *cli, const struct cli_session *session,
                        const struct sherd_roster *roster, const char *path,
                        struct sherd_user *user)
{
    const char *own_path = cli_session_credential(session);
    struct sherd_credential own = {0};
    char error[CLI_PATH_SIZE];

    if (own_path == NULL && user->role == SHERD_ROLE_NODE)
        return cli_fail(cli, CLI_USAGE, "this cluster has no keys, so its nodes are not users");
    if (own_path != NULL && sherd_credential_load(own_path, &own, error, sizeof(error)) != 0)
        return cli_fail(cli, CLI_ENVIRONMENT, "%s", error);
    if (user->role == SHERD_ROLE_NODE && !own.is_node) {
        sherd_credential_fini(&own);
        return cli_fail(cli, CLI_USAGE,
                        "a node's credential holds the cluster's secret key, which only nodes "
                        "have: run this with --credential and the file of a node");
    }

    int rc = write_file(own_path != NULL ? &own : NULL, session, roster, path, user);
    sherd_credential_fini(&own);
    if (rc == -EEXIST)
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "%s exists, and is not overwritten; nothing changed. Name another file "
                        "with --out",
                        path);
    if (rc != 0)
        return cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s; nothing changed", path,
                        strerror(-rc));
    return 0;
}

void cli_user_file_explain(const struct sherd_user *user, const char *path)
{
    printf("The credential is in %s. Keep it secret: the cluster has no copy.\n", path);
    if (user->role == SHERD_ROLE_NODE) {
        puts("Copy it to the node's host, name it with `credential` in the node's configuration,\n"
             "and start the server again.");
        return;
    }
    if (sodium_is_zero(user->public_key, sizeof(user->public_key)))
        printf("It has no key and works only at gateways, because %s.\n",
               user->prefix[0] != '\0' ? "only they enforce a prefix" : "this cluster has no keys");
    else
        printf("Use it with 'sherd --credential %s ...', or name it in SHERD_CREDENTIAL.\n", path);
    printf("At a gateway, sign in as %s with the password on the file's line 'password'.\n",
           user->name);
}
