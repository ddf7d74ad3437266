/* change.h - the one rule for all routes that change the cluster, and what their handlers share.
 *
 * The user must be an administrator, and the gateway must be one that may make changes. Its own
 * credential is never used for them: they run with that of --admin-credential. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_ADMIN_CHANGE_H
#define SHERD_CLIENT_GATEWAY_HTTP_ADMIN_CHANGE_H

#include <sherd/nodes.h>

#include "client/gateway/http/admin/call.h"

/* Returns the sentence that says why this gateway makes no changes, or NULL if it does. */
const char *http_change_obstacle(const struct gateway *gateway);

/* Copies text with a closing zero. Returns false if it does not fit, or holds a zero. */
bool http_change_copy_text(struct sherd_bytes text, char *out, size_t size);

/* These have replied with an error if they return false. */

bool http_change_is_allowed(struct http_request *r);

/* Copies the name in the request's path. `rule` is the message for one that does not fit. */
bool http_change_read_name(struct http_request *r, char *out, size_t size, const char *rule);

/* Reads the number of the node in the request's path. */
bool http_change_read_node(struct http_request *r, uint16_t *out);

/* Copies a member of the body, which is gone when the call runs. A number becomes its digits, and
 * a boolean "on" or "off". *out points to `room` then, and is left alone without such a member. */
bool http_change_read_member(struct http_request *r, const char *name, char *room, size_t size,
                             const char **out);

/* Like http_call_start(). A change that succeeds is logged, with its user. */
void http_change_start(struct http_request *r, struct http_call *call);

/* For `work`: the outcome of a library call that returned `rc`. *result must outlast `work`. */
enum sherd_outcome http_change_outcome(struct http_call *call, int rc,
                                       const struct sherd_member_result *result);

#endif
