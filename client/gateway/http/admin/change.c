#include "client/gateway/http/admin/change.h"

#include <stdio.h>
#include <string.h>

enum { CHANGE_MS = 10000 };

const char *http_change_obstacle(const struct gateway *gateway)
{
    /* Such a gateway takes any Host, so a page whose name was rebound to it would be its own. */
    if (!gateway->users && gateway->is_exposed)
        return "this gateway has 'security none' and no sign-in, so it does not change the "
               "cluster; use the command line, or start it with --auth";
    if (gateway->cluster.credential && !gateway->admin_credential)
        return "this gateway has no --admin-credential, so it cannot change the cluster; use the "
               "command line";
    return NULL;
}

bool http_change_is_allowed(struct http_request *r)
{
    const char *obstacle = http_change_obstacle(r->server->gateway);

    if (!http_check_role(r, SHERD_ROLE_ADMIN)) return false;
    return !obstacle || http_fail(r, MHD_HTTP_FORBIDDEN, "READ_ONLY", "%s", obstacle);
}

bool http_change_copy_text(struct sherd_bytes text, char *out, size_t size)
{
    if (text.size >= size || (text.size != 0 && memchr(text.data, '\0', text.size))) return false;
    if (text.size != 0) memcpy(out, text.data, text.size);
    out[text.size] = '\0';
    return true;
}

bool http_change_read_name(struct http_request *r, char *out, size_t size, const char *rule)
{
    return http_change_copy_text(http_view(&r->key), out, size) ||
           http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "%s", rule);
}

bool http_change_read_node(struct http_request *r, uint16_t *out)
{
    uint64_t number = 0;

    if (!http_parse_number(http_view(&r->key), &number) || number >= SHERD_NODES_MAX)
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "a node is a whole number from 0 to %d", SHERD_NODES_MAX - 1);
    *out = (uint16_t)number;
    return true;
}

bool http_change_read_member(struct http_request *r, const char *name, char *room, size_t size,
                             const char **out)
{
    const json_t *member = http_json_get(r->json, name);
    struct sherd_bytes text = {json_string_value(member), json_string_length(member)};
    char digits[sizeof("-9223372036854775808")];

    if (!member) return true;
    if (json_is_boolean(member)) text = http_text(json_is_true(member) ? "on" : "off");
    if (json_is_integer(member)) {
        (void)snprintf(digits, sizeof(digits), "%lld", json_integer_value(member));
        text = http_text(digits);
    }
    *out = room;
    return (text.data && http_change_copy_text(text, room, size)) ||
           http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "%s must be a string of fewer than %zu bytes, a whole number or a boolean",
                     name, size);
}

void http_change_start(struct http_request *r, struct http_call *call)
{
    /* The user may have been revoked while the body was on its way. */
    if (!http_change_is_allowed(r) || !http_request_check_client(r)) return;
    call->is_change = true;
    call->timeout_ms = CHANGE_MS;
    http_call_start(r, call);
}

enum sherd_outcome http_change_outcome(struct http_call *call, int rc,
                                       const struct sherd_member_result *result)
{
    if (rc < 0) return SHERD_UNCERTAIN;
    if (result->outcome != SHERD_UNCERTAIN && result->why[0] != '\0') call->why = result->why;
    return result->outcome;
}
