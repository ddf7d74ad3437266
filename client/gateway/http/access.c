#include "client/gateway/http/access.h"

#include <sodium/utils.h>
#include <string.h>
#include <strings.h>

#include "client/base/clock.h"
#include "client/gateway/http/request.h"
#include "client/gateway/tokens/tokens.h"

static const char lapsed[] = "the token has expired, or the user was revoked or rotated";

/* The challenge never offers Basic. A browser would ask for the password, and then send it on
 * behalf of any page. */
static bool ask_to_sign_in(struct http_request *r, const char *why)
{
    if (r->status != 0) return false;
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

/* Signing in */

static bool sign_in_by_token(struct http_request *r, const char *token)
{
    struct gateway *gateway = r->server->gateway;
    struct gateway_login login;
    struct jwt_claims claims;
    const char *fault = gateway->tokens
                            ? gateway_tokens_verify(gateway->tokens, http_text(token), &claims)
                            : "the gateway has no jwt_secret, jwks_path or oidc_issuer";

    if (fault) return refuse(r, fault);
    if (!gateway_users_find(gateway, claims.subject, &login))
        return refuse(r, "the token's user does not exist, or was revoked");
    if (claims.generation != 0 && claims.generation != login.changed_ms)
        return refuse(r, "the token's user was rotated after the token was made");
    r->pass = (struct http_pass){login, claims.until_ms};
    return true;
}

static bool sign_in_by_password(struct http_request *r, const char *encoded)
{
    struct gateway_buffer decoded = {0};
    bool is_decoded = http_base64_decode(http_text(encoded), false, &decoded) && decoded.size != 0;
    bool is_known = false;

    if (is_decoded) {
        struct sherd_bytes password = http_view(&decoded), name = http_split(&password, ':');

        is_known = gateway_users_sign_in(r->server->gateway, name, password, &r->pass.login);
        sodium_memzero(decoded.data, decoded.size);
    }
    gateway_buffer_fini(&decoded);
    if (!is_decoded) return refuse(r, "Basic needs NAME:PASSWORD in base64");
    return is_known || ask_to_sign_in(r, "the name or the password is wrong");
}

/* Returns what follows the scheme and its spaces, or NULL if the header has another scheme. */
static const char *after_scheme(const char *header, const char *scheme)
{
    size_t size = strlen(scheme);

    if (!header || strncasecmp(header, scheme, size) != 0 || header[size] != ' ') return NULL;
    return header + size + strspn(header + size, " ");
}

bool http_sign_in(struct http_request *r)
{
    if (!r->server->gateway->users) return true;

    const char *header = http_request_header(r, MHD_HTTP_HEADER_AUTHORIZATION);
    const char *token = after_scheme(header, "Bearer"), *basic = after_scheme(header, "Basic");
    if (token) return sign_in_by_token(r, token);
    if (basic) return sign_in_by_password(r, basic);
    return refuse(r, "the request needs 'Authorization: Bearer TOKEN'; see 'sherd user token'");
}

/* Checking */

static enum gateway_verdict judge(struct gateway *gateway, const struct http_pass *pass,
                                  enum sherd_role role, const char *ns, struct sherd_bytes key)
{
    if (pass->until_ms == 0 || sherd_clock_wall_ms_now() < pass->until_ms)
        return gateway_users_check(gateway, &pass->login, role, ns, key);
    gateway_users_note_refusal(gateway, "a token expired during its request");
    return GATEWAY_SIGN_IN;
}

bool http_pass_is_valid(struct gateway *gateway, const struct http_pass *pass)
{
    return judge(gateway, pass, SHERD_ROLE_READER, NULL, http_text("")) == GATEWAY_ALLOWED;
}

static bool check(struct http_request *r, enum sherd_role role, const char *ns,
                  struct sherd_bytes key)
{
    enum gateway_verdict verdict = judge(r->server->gateway, &r->pass, role, ns, key);

    if (verdict == GATEWAY_ALLOWED) return true;
    if (verdict == GATEWAY_SIGN_IN) return ask_to_sign_in(r, lapsed);
    return http_fail(r, MHD_HTTP_FORBIDDEN, "DENIED", "the user %s lacks the role %s%s",
                     r->pass.login.name, sherd_role_name(role),
                     ns ? " for this namespace or key" : "");
}

bool http_check_role(struct http_request *r, enum sherd_role role)
{
    return check(r, role, NULL, http_text(""));
}

bool http_check_key(struct http_request *r, enum sherd_role role, struct sherd_bytes key)
{
    return check(r, role, *r->ns_name != '\0' ? r->ns_name : r->server->gateway->ns, key);
}

static bool describe(struct http_request *r, struct sherd_user *user)
{
    return gateway_users_describe(r->server->gateway, &r->pass.login, user) || refuse(r, lapsed);
}

bool http_check_namespace(struct http_request *r, enum sherd_role role)
{
    struct sherd_user user;

    return describe(r, &user) && http_check_key(r, role, http_text(user.prefix));
}

bool http_narrow_prefix(struct http_request *r, struct gateway_buffer *prefix)
{
    struct sherd_user user;

    if (!describe(r, &user)) return false;
    if (prefix->size < strlen(user.prefix) &&
        http_bytes_equal(http_view(prefix), (struct sherd_bytes){user.prefix, prefix->size}))
        gateway_buffer_add_text(prefix, user.prefix + prefix->size);
    if (prefix->has_failed) return http_fail_outcome(r, SHERD_NO_MEMORY);
    return http_check_key(r, SHERD_ROLE_READER, http_view(prefix));
}
