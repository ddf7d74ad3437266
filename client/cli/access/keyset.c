#include "client/cli/access/keyset.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "client/access/roster.h"
#include "client/cli/access/keyfile.h"
#include "client/cli/cli.h"

enum { SEEDS_MAX = 16 }; /* any one of them gives a client the whole map */

struct member {
    char name[SHERD_USER_NAME_SIZE];
    struct cli_secrets secrets;
};

struct cli_keyset {
    struct cli_secrets cluster;
    struct member admin, gateway, nodes[SHERD_NODES_MAX];
    char jwt_secret[CLI_SECRET_TEXT_SIZE];
    char seeds[SEEDS_MAX * SHERD_ENDPOINT_BYTES_MAX];
    void *users; /* the encoded roster */
    size_t users_size;
};

static int add_member(struct sherd_roster *roster, struct member *member, const char *name,
                      enum sherd_role role)
{
    /* With the present time, these records replace those of the keys that a cluster had before. */
    struct sherd_user user = {.role = role, .changed_ms = cli_wall_ms()};
    int rc = cli_secrets_make(&member->secrets);

    if (rc != 0) return rc;
    if (role != SHERD_ROLE_ADMIN) member->secrets.password[0] = '\0'; /* it uses no gateway */
    (void)snprintf(member->name, sizeof(member->name), "%s", name);
    memcpy(user.name, member->name, sizeof(user.name));
    cli_secrets_apply(&member->secrets, &user);
    rc = sherd_roster_put(roster, &user);
    return rc < 0 ? rc : 0;
}

static int make_members(struct cli_keyset *set, size_t node_count)
{
    struct sherd_roster roster = {0};
    char name[SHERD_USER_NAME_SIZE];
    int rc = add_member(&roster, &set->admin, "admin", SHERD_ROLE_ADMIN);

    if (rc == 0) rc = add_member(&roster, &set->gateway, "gateway", SHERD_ROLE_GATEWAY);
    for (size_t i = 0; i < node_count && rc == 0; i++) {
        (void)snprintf(name, sizeof(name), "node-%zu", i);
        rc = add_member(&roster, &set->nodes[i], name, SHERD_ROLE_NODE);
    }
    if (rc == 0)
        rc = sherd_roster_encode(roster.users, roster.count, &set->users, &set->users_size);
    sherd_roster_fini(&roster);
    return rc;
}

int cli_keyset_new(const struct sherd_conf *conf, struct cli_keyset **out)
{
    struct cli_keyset *set = calloc(1, sizeof(*set));
    char *end;
    int rc;

    if (set == NULL) return -ENOMEM;
    end = set->seeds;
    for (size_t i = 0; i < conf->node_count && i < SEEDS_MAX; i++)
        end = stpcpy(stpcpy(end, i > 0 ? "," : ""), conf->nodes[i].endpoint);
    rc = cli_secrets_make(&set->cluster);
    if (rc == 0) rc = cli_secret_text_make(set->jwt_secret);
    if (rc == 0) rc = make_members(set, conf->node_count);
    if (rc == 0)
        *out = set;
    else
        cli_keyset_free(set);
    return rc;
}

void cli_keyset_free(struct cli_keyset *set)
{
    if (set == NULL) return;
    free(set->users);
    sodium_memzero(set, sizeof(*set));
    free(set);
}

static int write_member(const struct cli_keyset *set, const struct member *member, bool is_node,
                        const char *path)
{
    struct cli_keyfile keyfile = {.user = member->name,
                                  .secrets = &member->secrets,
                                  .cluster_key = set->cluster.public_key,
                                  .seeds = set->seeds};

    if (is_node) {
        keyfile.cluster_secret = set->cluster.secret_key;
        keyfile.users = (struct sherd_bytes){set->users, set->users_size};
    }
    return cli_keyfile_write(path, &keyfile);
}

int cli_keyset_write_node(const struct cli_keyset *set, size_t node, const char *path)
{
    return write_member(set, &set->nodes[node], true, path);
}

int cli_keyset_write_admin(const struct cli_keyset *set, const char *path)
{
    return write_member(set, &set->admin, false, path);
}

int cli_keyset_write_gateway(const struct cli_keyset *set, const char *path)
{
    return write_member(set, &set->gateway, false, path);
}

const char *cli_keyset_jwt_secret(const struct cli_keyset *set) { return set->jwt_secret; }
