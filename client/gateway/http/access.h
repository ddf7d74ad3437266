/* access.h - who sent a request, and whether that user may do what it asks.
 *
 * Each request signs in by itself, with its Authorization header. A pass lapses when its token
 * expires, its session ends, or its user is revoked or rotated, so a request that lasts must check
 * again. All is allowed on a gateway that has no users. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_ACCESS_H
#define SHERD_CLIENT_GATEWAY_HTTP_ACCESS_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/core/users.h"

struct http_request;

/* All zero: the request has not signed in. */
struct http_pass {
    struct gateway_login login;
    uint64_t until_ms;              /* since 1970; 0: it does not expire */
    struct http_sessions *sessions; /* NULL unless it comes from a session (sessions.h) */
    uint64_t session;               /* the number of that */
};

/* For access.c: what a request waits for before it tries to sign in a second time. */
struct http_retry {
    void (*again)(struct http_request *r);
    uint64_t users_ticket; /* 0: it waits for the keys of tokens instead */
    bool has_awaited_keys;
};

/* Any thread may call this one. A lapse is counted as a refusal. */
bool http_pass_is_valid(struct gateway *gateway, const struct http_pass *pass);

/* A client may know a new user, password or signing key before the gateway does. So if this returns
 * false, it has either replied with 401 or 503, or the request waits for the gateway to catch up.
 * It then calls `again`, which is to repeat this call. A request waits once for each. */
bool http_sign_in(struct http_request *r, void (*again)(struct http_request *r));

/* The header with which the request has signed in, or the one that its session stands for. It lives
 * as long as the request, and may be NULL. */
const char *http_authorization(const struct http_request *r);

/* Unlike the checks below, this neither replies nor counts a refusal. */
bool http_is_admin(const struct http_request *r);

/* The others have replied with 401 or 403 if they return false. */

/* Checks the role only. */
bool http_check_role(struct http_request *r, enum sherd_role role);

/* Checks the role in the request's namespace, for at least some of its keys. */
bool http_check_namespace(struct http_request *r, enum sherd_role role);

bool http_check_key(struct http_request *r, enum sherd_role role, struct sherd_bytes key);

/* Checks that the user may read the keys with this prefix. If they include the user's own keys and
 * others, the prefix is first extended to the user's own. */
bool http_narrow_prefix(struct http_request *r, struct gateway_buffer *prefix);

#endif
