#include "server/security.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "client/net/lookup.h"
#include "server/common/address.h"

static int load_credential(const char *path, struct sherd_credential *out, char *error,
                           size_t error_size)
{
    int rc = sherd_credential_load(path, out, error, error_size);

    if (rc < 0 || out->is_node) return rc;
    snprintf(error, error_size,
             "%s is the credential of the user %s, not of a node; a server needs the key file "
             "that 'sherd cluster init' wrote for its host",
             path, out->user);
    sherd_credential_fini(out);
    return -EINVAL;
}

static int check_endpoint(const char *endpoint, bool may_look_up, char *error, size_t error_size)
{
    int rc;

    if (!may_look_up && sherd_lookup_is_name(endpoint)) return 0;
    rc = sherd_address_check_loopback(endpoint);
    if (rc == -EPERM)
        snprintf(error, error_size,
                 "%s is not on loopback, and this server has no keys, so anyone on the network "
                 "could read and change all data. Make keys with 'sherd cluster init', or set "
                 "security = \"none\" if the network is private",
                 endpoint);
    else if (rc < 0)
        snprintf(error, error_size, "cannot listen on %s: %s", endpoint,
                 sherd_address_strerror(rc));
    return rc;
}

int sherd_security_check(const struct sherd_conf *conf, bool may_look_up,
                         struct sherd_credential *out, char *error, size_t error_size)
{
    bool is_any_node = conf->self == SHERD_CONF_NO_SELF;
    int rc = 0;

    *out = (struct sherd_credential){0};
    if (conf->credential[0]) return load_credential(conf->credential, out, error, error_size);
    if (conf->is_security_none) return 0;
    for (size_t i = 0; rc == 0 && i < conf->node_count; i++)
        if (is_any_node || (int)i == conf->self)
            rc = check_endpoint(conf->nodes[i].endpoint, may_look_up, error, error_size);
    if (rc == 0 && conf->keeper[0] && (is_any_node || conf->keeper_dir[0]))
        rc = check_endpoint(conf->keeper, may_look_up, error, error_size);
    return rc;
}
