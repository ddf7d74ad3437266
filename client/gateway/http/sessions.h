/* sessions.h - tokens that stand for a password or a JWT, and that can be ended at once.
 *
 * The dashboard keeps only such a token, so signing out ends every copy of it. Sessions live in the
 * memory of this process, so that they work while the cluster is down. Any thread may call these
 * functions. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_SESSIONS_H
#define SHERD_CLIENT_GATEWAY_HTTP_SESSIONS_H

#include "client/gateway/http/access.h"

#define HTTP_SESSION_PREFIX "sherd-session-" /* no JWT begins so */

enum {
    HTTP_SESSIONS_MAX = 4096,
    HTTP_SESSIONS_OF_USER_MAX = 32, /* beyond it, the one that was unused longest ends */
    HTTP_SESSION_IDLE_MS = 12 * 3600 * 1000,
    HTTP_SESSION_TOKEN_SIZE = sizeof(HTTP_SESSION_PREFIX) + 64,
};

/* NULL: no memory. */
struct http_sessions *http_sessions_new(void);
void http_sessions_free(struct http_sessions *all);

/* Opens one for a request that has signed in with this Authorization header, which is copied.
 * Returns false if too many are open, or there is no memory. */
bool http_sessions_open(struct http_sessions *all, const struct http_pass *pass,
                        const char *authorization, char token[HTTP_SESSION_TOKEN_SIZE]);

/* Fills *out, and appends the header that the session stands for, with a closing zero. Returns
 * false if the token names no open session. The pass may have lapsed. */
bool http_sessions_find(struct http_sessions *all, const char *token, struct http_pass *out,
                        struct gateway_buffer *authorization);

/* Both take a pass that http_sessions_find() has filled. */
bool http_session_is_open(const struct http_pass *pass);
void http_session_end(const struct http_pass *pass);

#endif
