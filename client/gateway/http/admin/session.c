/* /v1/session: who the user is and what that user can do at this gateway, and signing in and out.
 */
#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"
#include "client/gateway/http/sessions.h"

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

/* A session that could open another would outlive its own end. */
static void open_session(struct http_request *r)
{
    char token[HTTP_SESSION_TOKEN_SIZE];

    if (!r->server->gateway->users || r->pass.sessions)
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "a session needs a password or a JWT, and a gateway that requires sign-in");
    else if (http_sessions_open(r->server->shared->sessions, &r->pass, http_authorization(r),
                                token))
        http_reply_json(r, MHD_HTTP_OK, json_pack("{ss}", "token", token));
    else
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY", "the limit for sessions is %d",
                  HTTP_SESSIONS_MAX);
}

static void end_session(struct http_request *r)
{
    if (!r->pass.sessions) {
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "only the token of a session can be ended; see 'sherd user rotate'");
        return;
    }
    http_session_end(&r->pass);
    http_reply_empty(r, MHD_HTTP_NO_CONTENT);
}

const struct http_handler http_get_session = {.run = run};
const struct http_handler http_open_session = {.run = open_session};
const struct http_handler http_end_session = {.run = end_session};
