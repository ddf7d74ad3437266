#include "client/gateway/http/access.h"

#include <sodium/utils.h>
#include <string.h>
#include <strings.h>

#include "client/base/clock.h"
#include "client/gateway/http/request.h"
#include "client/gateway/http/sessions.h"
#include "client/gateway/tokens/tokens.h"

static const char lapsed[] =
    "the token has expired or its session has ended, or the user was revoked or rotated";

/* The challenge never offers Basic. A browser would ask for the password, and then send it on
 * behalf of any page. */
static bool ask_to_sign_in(struct http_request *r, const char *why)
{
    if (r->web.status != 0) return false;
    http_fail(r, MHD_HTTP_UNAUTHORIZED, "UNAUTHORIZED", "%s", why);
    http_reply_header(
        r, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer realm=\"sherd\"%s",
        http_request_header(r, MHD_HTTP_HEADER_AUTHORIZATION) ? ", error=\"invalid_token\"" : "");
    return false;
}

static bool refuse(struct http_request *r, const char *why)
{
    gateway_users_note_refusal(r->server->gateway, why);
    return ask_to_sign_in(r, why);
}

/* Waiting for newer users or keys */

static bool has_caught_up(struct web_request *web)
{
    struct http_request *r = (struct http_request *)web;
    struct gateway *gateway = r->server->gateway;

    return r->retry.users_ticket != 0 ? gateway_users_is_refreshed(gateway, r->retry.users_ticket)
                                      : !gateway_tokens_is_refreshing(gateway->tokens);
}

static void retry(struct web_request *web)
{
    struct http_request *r = (struct http_request *)web;

    r->retry.again(r);
}

/* Returns false, so that a sign-in can end with it. */
static bool wait_for_news(struct http_request *r)
{
    web_request_poll(&r->web, has_caught_up, retry);
    return false;
}

/* A secret is called wrong only if the gateway knows better. Clients do not retry after a 401. */
static bool report_outage(struct http_request *r, const char *why)
{
    struct http_problem problem;

    http_problem_set(&problem, SHERD_NO_CLUSTER, "%s", why);
    return http_fail_problem(r, &problem);
}

static bool doubt_users(struct http_request *r, const char *why)
{
    struct gateway *gateway = r->server->gateway;

    if (r->retry.users_ticket == 0) {
        r->retry.users_ticket = gateway_users_refresh(gateway);
        return wait_for_news(r);
    }
    return gateway_users_can_refuse(gateway, r->retry.users_ticket)
               ? refuse(r, why)
               : report_outage(r, GATEWAY_USERS_UNAVAILABLE);
}

static bool doubt_keys(struct http_request *r, const char *fault)
{
    if (!r->retry.has_awaited_keys && !has_caught_up(&r->web)) {
        r->retry.has_awaited_keys = true;
        return wait_for_news(r);
    }
    return fault != jwt_unknown_key || gateway_tokens_are_current(r->server->gateway->tokens)
               ? refuse(r, fault)
               : report_outage(r, GATEWAY_KEYS_UNAVAILABLE);
}

/* Signing in */

static bool sign_in_by_token(struct http_request *r, const char *token)
{
    struct gateway *gateway = r->server->gateway;
    struct gateway_login login;
    struct jwt_claims claims;

    if (!gateway->tokens)
        return refuse(r, "the gateway has no jwt_secret, jwks_path or oidc_issuer");

    const char *fault = gateway_tokens_verify(gateway->tokens, http_text(token), &claims);
    if (fault == jwt_unknown_key || fault == jwt_wrong_signature) return doubt_keys(r, fault);
    if (fault) return refuse(r, fault);
    if (!gateway_users_find(gateway, claims.subject, &login))
        return doubt_users(r, "the token's user does not exist, or was revoked");
    fault = jwt_check_user(&claims, login.changed_ms);
    /* A token that names a generation may be newer than the gateway's list of users. */
    if (fault) return claims.generation != 0 ? doubt_users(r, fault) : refuse(r, fault);
    r->pass = (struct http_pass){.login = login, .until_ms = claims.until_ms};
    return true;
}

static bool sign_in_by_password(struct http_request *r, const char *encoded)
{
    struct gateway_buffer decoded = {0};
    bool is_decoded = http_base64_decode(http_text(encoded), false, &decoded) && decoded.size != 0;
    bool is_known = false;

    if (is_decoded) {
        struct sherd_bytes password = http_view(&decoded), name = http_split(&password, ':');

        is_known = gateway_users_try(r->server->gateway, name, password, &r->pass.login);
        sodium_memzero(decoded.data, decoded.size);
    }
    gateway_buffer_fini(&decoded);
    if (!is_decoded) return refuse(r, "Basic needs NAME:PASSWORD in base64");
    return is_known || doubt_users(r, "the name or the password is wrong");
}

static bool is_current(const struct http_pass *pass)
{
    return (pass->until_ms == 0 || sherd_clock_wall_ms_now() < pass->until_ms) &&
           (!pass->sessions || http_session_is_open(pass));
}

static bool sign_in_by_session(struct http_request *r, const char *token)
{
    struct http_pass pass;

    r->authorization.size = 0;
    if (!http_sessions_find(r->server->shared->sessions, token, &pass, &r->authorization))
        return refuse(r, "the session has ended, or belongs to another gateway");
    if (r->authorization.has_failed) return http_fail_outcome(r, SHERD_NO_MEMORY);
    if (!is_current(&pass)) return refuse(r, "the token has expired");
    if (gateway_users_has_lapsed(r->server->gateway, &pass.login))
        return doubt_users(r, "the session's user was revoked or rotated");
    r->pass = pass;
    return true;
}

const char *http_authorization(const struct http_request *r)
{
    return r->pass.sessions ? r->authorization.data
                            : http_request_header(r, MHD_HTTP_HEADER_AUTHORIZATION);
}

/* Returns what follows the scheme and its spaces, or NULL if the header has another scheme. */
static const char *after_scheme(const char *header, const char *scheme)
{
    size_t size = strlen(scheme);

    if (!header || strncasecmp(header, scheme, size) != 0 || header[size] != ' ') return NULL;
    return header + size + strspn(header + size, " ");
}

bool http_sign_in(struct http_request *r, void (*again)(struct http_request *r))
{
    if (!r->server->gateway->users) return true;
    r->retry.again = again;

    const char *header = http_request_header(r, MHD_HTTP_HEADER_AUTHORIZATION);
    const char *token = after_scheme(header, "Bearer"), *basic = after_scheme(header, "Basic");
    if (token && strncmp(token, HTTP_SESSION_PREFIX, strlen(HTTP_SESSION_PREFIX)) == 0)
        return sign_in_by_session(r, token);
    if (token) return sign_in_by_token(r, token);
    if (basic) return sign_in_by_password(r, basic);
    return refuse(r, "the request needs 'Authorization: Bearer TOKEN'; see 'sherd user token'");
}

/* Checking */

static enum gateway_verdict judge(struct gateway *gateway, const struct http_pass *pass,
                                  enum sherd_role role, const char *ns, struct sherd_bytes key)
{
    if (is_current(pass)) return gateway_users_check(gateway, &pass->login, role, ns, key);
    gateway_users_note_refusal(gateway, "a token or a session ended during its request");
    return GATEWAY_SIGN_IN;
}

bool http_pass_is_valid(struct gateway *gateway, const struct http_pass *pass)
{
    return judge(gateway, pass, SHERD_ROLE_READER, NULL, http_text("")) == GATEWAY_ALLOWED;
}

static bool obey(struct http_request *r, enum gateway_verdict verdict, enum sherd_role role,
                 const char *where)
{
    if (verdict == GATEWAY_ALLOWED) return true;
    if (verdict == GATEWAY_SIGN_IN) return ask_to_sign_in(r, lapsed);
    return http_fail(r, MHD_HTTP_FORBIDDEN, "DENIED", "the user %s lacks the role %s%s",
                     r->pass.login.name, sherd_role_name(role), where);
}

static const char *namespace_of(const struct http_request *r)
{
    return *r->ns_name != '\0' ? r->ns_name : r->server->gateway->ns;
}

bool http_is_admin(const struct http_request *r)
{
    struct gateway *gateway = r->server->gateway;

    return !gateway->users || gateway_users_has_role(gateway, &r->pass.login, SHERD_ROLE_ADMIN);
}

bool http_check_role(struct http_request *r, enum sherd_role role)
{
    return obey(r, judge(r->server->gateway, &r->pass, role, NULL, http_text("")), role, "");
}

bool http_check_key(struct http_request *r, enum sherd_role role, struct sherd_bytes key)
{
    return obey(r, judge(r->server->gateway, &r->pass, role, namespace_of(r), key), role,
                " for this namespace or key");
}

bool http_check_namespace(struct http_request *r, enum sherd_role role)
{
    return obey(
        r, gateway_users_check_namespace(r->server->gateway, &r->pass.login, role, namespace_of(r)),
        role, " in this namespace");
}

bool http_narrow_prefix(struct http_request *r, struct gateway_buffer *prefix)
{
    struct sherd_user user;

    if (!gateway_users_describe(r->server->gateway, &r->pass.login, &user))
        return refuse(r, lapsed);
    if (prefix->size < strlen(user.prefix) &&
        http_bytes_equal(http_view(prefix), (struct sherd_bytes){user.prefix, prefix->size}))
        gateway_buffer_add_text(prefix, user.prefix + prefix->size);
    if (prefix->has_failed) return http_fail_outcome(r, SHERD_NO_MEMORY);
    return http_check_key(r, SHERD_ROLE_READER, http_view(prefix));
}
