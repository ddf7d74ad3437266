/* GET /v1/session: who the user is, and what that user can do at this gateway. */
#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"

/* JSON's null stands for all of them. */
static json_t *namespaces_of(const struct sherd_user *user)
{
    json_t *names = user->ns_count != 0 ? json_array() : json_null();

    for (size_t i = 0; i < user->ns_count; i++)
        json_array_append_new(names, json_string(user->ns[i]));
    return names;
}

static void run(struct http_request *r)
{
    struct gateway *gateway = r->server->gateway;
    struct sherd_user user;

    if (!gateway_users_describe(gateway, &r->pass.login, &user)) {
        if (http_check_role(r, SHERD_ROLE_READER)) http_fail_outcome(r, SHERD_DENIED);
        return;
    }

    bool has_users = gateway->users != NULL;
    const char *why_not = http_is_admin(r) ? http_change_obstacle(gateway)
                                           : "only an administrator can change the cluster";
    bool can_write =
        !has_users || gateway_users_has_role(gateway, &r->pass.login, SHERD_ROLE_WRITER);
    json_t *json =
        json_pack("{sb, ss?, ss, so, ss, sb, sb, ss?, sb, ss}", "sign_in", has_users, "user",
                  has_users ? user.name : NULL, "role", sherd_role_name(user.role), "namespaces",
                  namespaces_of(&user), "default_namespace", gateway->ns, "can_write", can_write,
                  "can_change", !why_not, "why_not", why_not, "can_control_nodes",
                  !why_not && gateway->local_dir, "version", SHERD_VERSION_TEXT);

    if (json && !http_json_set_bytes(json, "prefix", http_text(user.prefix))) {
        json_decref(json);
        json = NULL;
    }
    http_reply_json(r, MHD_HTTP_OK, json);
}

const struct http_handler http_get_session = {.run = run};
