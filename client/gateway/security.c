#include "client/gateway/security.h"

#include "client/base/log.h"
#include "client/gateway/core/tls.h"
#include "client/gateway/core/users.h"
#include "client/gateway/tokens/tokens.h"

enum { ERROR_SIZE = 512 };

static bool start_tls(struct gateway_options *o)
{
    const struct sherd_conf_gateway *settings = &o->gateway.settings;
    const char *cert = settings->tls_cert_path, *key = settings->tls_key_path;

    if (!o->needs_tls && *cert == '\0' && *key == '\0') return true;
    if (*cert == '\0' || *key == '\0')
        log_error("TLS needs both tls_cert_path and tls_key_path");
    else
        o->gateway.tls = gateway_tls_open(cert, key);
    return o->gateway.tls != NULL;
}

/* A file that is missing or damaged is better found now than at the first change. */
static bool check_admin_credential(const struct gateway *gateway)
{
    struct sherd_options options = gateway->cluster;
    struct sherd_client *client = NULL;
    char error[ERROR_SIZE];

    if (!gateway->admin_credential) return true;
    if (!gateway->cluster.credential) {
        log_error("--admin-credential needs a credential of the gateway's own as well");
        return false;
    }
    options.credential = gateway->admin_credential;

    int rc = sherd_open(&options, &client, error, sizeof(error));
    if (rc < 0) log_error("--admin-credential cannot be used: %s", error);
    sherd_close(client);
    return rc == 0;
}

bool gateway_security_start(struct gateway_options *o)
{
    struct gateway *gateway = &o->gateway;

    if (!check_admin_credential(gateway) || !start_tls(o) ||
        gateway_tokens_start(&gateway->settings, &gateway->tokens) < 0)
        return false;
    /* Otherwise the gateway would lend its own credential to anybody who can reach it. */
    o->needs_users |= gateway->cluster.credential || gateway->tokens;
    gateway->is_exposed |= o->needs_users && gateway->tls;
    if (!o->needs_users && !o->needs_access_keys) return true;
    if (gateway_users_start(gateway, &gateway->roster) < 0) return false;
    if (o->needs_users) gateway->users = gateway->roster;
    return true;
}

void gateway_security_reload(struct gateway *gateway)
{
    if (gateway->tls) gateway_tls_reload(gateway->tls);
    gateway_tokens_reload(gateway->tokens);
}

void gateway_security_stop(struct gateway *gateway)
{
    gateway_users_stop(gateway->roster);
    gateway_tokens_stop(gateway->tokens);
    gateway_tls_close(gateway->tls);
}
