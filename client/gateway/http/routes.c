#include "client/gateway/http/routes.h"

#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/gateway/http/admin/change.h"

#define NAMESPACE "/v1/namespaces/{ns}"

/* Where a request needs its route's role. */
enum scope {
    SCOPE_CLOSED, /* so that a route which names no scope admits nobody */
    SCOPE_PUBLIC, /* it needs no sign-in */
    SCOPE_ROLE,   /* anywhere */
    SCOPE_KEYS,   /* in its namespace; the handler checks each key once it knows them */
    SCOPE_KEY,    /* for the key in its path */
    SCOPE_CHANGE, /* it changes the cluster; see admin/change.h */
};

static void report_health(struct http_request *r) { http_reply_empty(r, MHD_HTTP_NO_CONTENT); }

static const struct http_handler http_get_health = {.run = report_health};

/* openapi.json describes the same routes, except the dashboard's. GET stands for HEAD too. */
static const struct route {
    const char *method, *path, *parameters;
    const struct http_handler *handler;
    enum scope scope;
    enum sherd_role role;
    const char *kind; /* its label in the metrics */
} routes[] = {
    /* clang-format off */
    {"GET",    NAMESPACE "/keys/{key}", "key",                 &http_get_value,
     SCOPE_KEY, SHERD_ROLE_READER, "get_value"},
    {"PUT",    NAMESPACE "/keys/{key}", "key ttl keep",        &http_put_value,
     SCOPE_KEY, SHERD_ROLE_WRITER, "put_value"},
    {"DELETE", NAMESPACE "/keys/{key}", "key",                 &http_delete_value,
     SCOPE_KEY, SHERD_ROLE_WRITER, "delete_value"},
    {"GET",    NAMESPACE "/keys",       "prefix limit cursor", &http_list_keys,
     SCOPE_KEYS, SHERD_ROLE_READER, "list_keys"},
    {"GET",    NAMESPACE "/search",     "q prefix limit cursor share", &http_search,
     SCOPE_KEYS, SHERD_ROLE_READER, "search"},
    {"GET",    NAMESPACE "/where/{key}", "key",                &http_get_where,
     SCOPE_KEY, SHERD_ROLE_READER, "get_where"},
    {"GET",    NAMESPACE "/alloc/{key}", "",                   &http_get_alloc,
     SCOPE_KEY, SHERD_ROLE_READER, "get_alloc"},
    {"POST",   NAMESPACE "/batch/get",  "",                    &http_batch_get,
     SCOPE_KEYS, SHERD_ROLE_READER, "batch_get"},
    {"POST",   NAMESPACE "/batch/put",  "",                    &http_batch_put,
     SCOPE_KEYS, SHERD_ROLE_WRITER, "batch_put"},
    {"POST",   NAMESPACE "/transaction", "",                    &http_transact,
     SCOPE_KEYS, SHERD_ROLE_READER, "transact"},
    {"GET",    NAMESPACE "/changes",    "prefix",              &http_stream_changes,
     SCOPE_KEYS, SHERD_ROLE_READER, "stream_changes"},
    {"POST",   NAMESPACE "/refresh/{key}", "",                 &http_refresh,
     SCOPE_KEY, SHERD_ROLE_WRITER, "refresh"},
    {"GET",    NAMESPACE "/rules",      "",                    &http_get_namespaces,
     SCOPE_KEYS, SHERD_ROLE_READER, "get_rules"},
    {"GET",    NAMESPACE "/buckets",    "",                    &http_get_buckets,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "get_buckets"},
    {"GET",    "/v1/namespaces",        "",                    &http_get_namespaces,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_namespaces"},
    {"GET",    "/cache",                "key transaction_id",  &http_cache_get,
     SCOPE_KEYS, SHERD_ROLE_READER, "cache_get"},
    {"POST",   "/cache",                "transaction_id",      &http_cache_set,
     SCOPE_KEYS, SHERD_ROLE_WRITER, "cache_set"},
    {"POST",   "/transaction/start",    "",                    &http_transaction_start,
     SCOPE_KEYS, SHERD_ROLE_READER, "transaction_start"},
    {"POST",   "/transaction/commit",   "transaction_id",      &http_transaction_commit,
     SCOPE_KEYS, SHERD_ROLE_READER, "transaction_commit"},
    {"POST",   "/transaction/rollback", "transaction_id",      &http_transaction_rollback,
     SCOPE_KEYS, SHERD_ROLE_READER, "transaction_rollback"},
    {"GET",    "/stats",                "",                    &http_get_stats,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_stats"},
    {"GET",    "/nodes",                "",                    &http_get_nodes,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "get_nodes"},
    {"GET",    "/v1/status",            "",                    &http_get_status,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_status"},
    {"GET",    "/v1/top",               "",                    &http_get_top,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_top"},
    {"GET",    "/v1/du",                "",                    &http_get_du,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_du"},
    {"GET",    "/v1/rebalance",         "",                    &http_get_rebalance,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_rebalance"},
    {"GET",    "/v1/whatif/stop",       "nodes zone",          &http_whatif_stop,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "whatif_stop"},
    {"GET",    "/v1/whatif/lose",       "nodes zone",          &http_whatif_lose,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "whatif_lose"},
    {"GET",    "/v1/whatif/drain",      "node",                &http_whatif_drain,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "whatif_drain"},
    {"GET",    "/context",              "node last",           &http_get_context,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_context"},
    {"GET",    "/pools",                "",                    &http_get_pools,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "list_pools"},
    {"GET",    "/pools/{key}",          "",                    &http_get_pools,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "get_pool"},
    {"PUT",    "/pools/{key}",          "",                    &http_create_pool,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "create_pool"},
    {"PATCH",  "/pools/{key}",          "",                    &http_set_pool,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "set_pool"},
    {"DELETE", "/pools/{key}",          "",                    &http_remove_pool,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "remove_pool"},
    {"GET",    "/v1/session",           "",                    &http_get_session,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_session"},
    {"POST",   "/v1/session",           "",                    &http_open_session,
     SCOPE_ROLE, SHERD_ROLE_READER, "open_session"},
    {"DELETE", "/v1/session",           "",                    &http_end_session,
     SCOPE_ROLE, SHERD_ROLE_READER, "end_session"},
    {"PUT",    "/v1/namespaces/{id}",   "",                    &http_create_namespace,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "create_namespace"},
    {"PATCH",  "/v1/namespaces/{id}",   "",                    &http_set_namespace,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "set_namespace"},
    {"DELETE", "/v1/namespaces/{id}",   "",                    &http_drop_namespace,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "drop_namespace"},
    {"GET",    "/v1/settings",          "",                    &http_get_settings,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "get_settings"},
    {"PUT",    "/v1/settings/{id}",     "node",                &http_set_setting,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "set_setting"},
    {"DELETE", "/v1/settings/{id}",     "node",                &http_unset_setting,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "unset_setting"},
    {"POST",   "/v1/nodes/{id}/drain",  "",                    &http_drain_node,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "drain_node"},
    {"POST",   "/v1/nodes/{id}/activate", "",                    &http_activate_node,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "activate_node"},
    {"POST",   "/v1/nodes/{id}/stop",   "",                    &http_stop_node,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "stop_node"},
    {"POST",   "/v1/nodes/{id}/kill",   "",                    &http_kill_node,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "kill_node"},
    {"POST",   "/v1/nodes/{id}/start",  "",                    &http_start_node,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "start_node"},
    {"POST",   "/v1/rebalance/pause",   "",                    &http_pause_rebalance,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "pause_rebalance"},
    {"POST",   "/v1/rebalance/resume",  "",                    &http_resume_rebalance,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "resume_rebalance"},
    {"GET",    "/v1/accounting",        "",                    &http_get_accounting,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_accounting"},
    {"GET",    NAMESPACE "/quote",      "size ttl code",       &http_get_quote,
     SCOPE_KEYS, SHERD_ROLE_READER, "get_quote"},
    {"GET",    "/v1/tenants",           "",                    &http_list_tenants,
     SCOPE_ROLE, SHERD_ROLE_READER, "list_tenants"},
    {"GET",    "/v1/tenants/{id}",      "",                    &http_get_tenant,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_tenant"},
    {"GET",    "/v1/tenants/{id}/statement", "before limit",        &http_get_statement,
     SCOPE_ROLE, SHERD_ROLE_READER, "get_statement"},
    {"POST",   "/v1/tenants/{id}/credit", "",                    &http_add_credit,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "add_credit"},
    {"POST",   "/v1/tenants/{id}/settle", "",                    &http_settle,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "settle_tenant"},
    {"POST",   "/v1/settle",            "",                    &http_settle,
     SCOPE_CHANGE, SHERD_ROLE_ADMIN, "settle"},
    {"GET",    "/v1/ledger/blocks",     "from limit",          &http_get_blocks,
     SCOPE_ROLE, SHERD_ROLE_ADMIN, "get_blocks"},
    {"GET",    "/health",               "",                    &http_get_health,
     SCOPE_PUBLIC, SHERD_ROLE_NONE, "get_health"},
    {"GET",    "/openapi.json",         "",                    &http_get_openapi,
     SCOPE_PUBLIC, SHERD_ROLE_NONE, "get_openapi"},
    {"GET",    "/",                     "",                    &http_get_dashboard,
     SCOPE_PUBLIC, SHERD_ROLE_NONE, "get_dashboard"},
    {"GET",    "/dashboard/{key}",      "",                    &http_get_dashboard,
     SCOPE_PUBLIC, SHERD_ROLE_NONE, "get_dashboard"},
    /* clang-format on */
};

static bool is_on_unix_socket(const struct http_request *r)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(r->web.connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);

    return info && info->client_addr && info->client_addr->sa_family == AF_UNIX;
}

static bool is_origin_of(const char *origin, const char *scheme, const char *host)
{
    return host && strncmp(origin, scheme, strlen(scheme)) == 0 &&
           strcasecmp(origin + strlen(scheme), host) == 0;
}

/* A browser can reach loopback on behalf of any page. Host shows a page whose name was rebound to
 * this machine, which matters where being on this machine is all that admits a client. Origin shows
 * a script or form, and Sec-Fetch-Site an image, frame or link. Any page may link to the dashboard,
 * whose own policy keeps it out of frames. */
static bool check_origin(struct http_request *r, struct sherd_bytes path)
{
    const struct gateway *gateway = r->server->gateway;
    bool is_local = !gateway->users && !gateway->is_exposed;
    const char *host = http_request_header(r, MHD_HTTP_HEADER_HOST);
    const char *origin = http_request_header(r, MHD_HTTP_HEADER_ORIGIN);
    const char *site = http_text_is(path, "/") ? NULL : http_request_header(r, "Sec-Fetch-Site");

    if (is_local && host && !http_host_is_loopback(host) && !is_on_unix_socket(r))
        return http_fail(r, MHD_HTTP_FORBIDDEN, "FORBIDDEN_HOST",
                         "Host must be localhost or a loopback address");

    bool is_own = !origin || is_origin_of(origin, gateway->tls ? "https://" : "http://", host) ||
                  (!is_local && is_origin_of(origin, "https://", host)); /* behind a proxy */
    if (is_own && (!site || strcmp(site, "none") == 0 || strcmp(site, "same-origin") == 0))
        return true;
    return http_fail(r, MHD_HTTP_FORBIDDEN, "FORBIDDEN_ORIGIN",
                     "web pages of another origin may not use the gateway");
}

static bool read_length(struct http_request *r)
{
    if (web_request_read_length(&r->web)) return true;
    return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "a body needs either one valid Content-Length or Transfer-Encoding: chunked");
}

static const struct route *find_route(struct http_request *r, const char *method,
                                      struct sherd_bytes path, struct sherd_bytes *ns,
                                      struct sherd_bytes *key)
{
    struct gateway_buffer allowed = {0};
    const struct route *found = NULL;

    for (size_t i = 0; !found && i < sizeof(routes) / sizeof(routes[0]); i++) {
        if (!http_path_matches(routes[i].path, path, ns, key)) continue;
        if (strcmp(routes[i].method, r->is_head ? "GET" : method) == 0)
            found = &routes[i];
        else
            gateway_buffer_printf(&allowed, "%s%s", allowed.size != 0 ? ", " : "",
                                  strcmp(routes[i].method, "GET") == 0 ? "GET, HEAD"
                                                                       : routes[i].method);
    }
    if (!found && allowed.size == 0) {
        http_fail(r, MHD_HTTP_NOT_FOUND, "NO_ROUTE", "there is no such path; see /openapi.json");
    } else if (!found) {
        http_fail(r, MHD_HTTP_METHOD_NOT_ALLOWED, "BAD_METHOD", "this path takes only %.*s",
                  (int)allowed.size, allowed.data);
        http_reply_header(r, MHD_HTTP_HEADER_ALLOW, "%.*s", (int)allowed.size, allowed.data);
    }
    gateway_buffer_fini(&allowed);
    return found;
}

/* Browsers drop the segments "." and ".." from a path, so a key may be in the query instead. */
static bool read_key(struct http_request *r, struct sherd_bytes in_path)
{
    struct sherd_bytes in_query;
    bool is_in_query = http_query_find(r->query, "key", &in_query);

    if (is_in_query && in_path.size != 0)
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "the key may be in the path or in the query, but not in both");
    if (!http_percent_decode(is_in_query ? in_query : in_path, is_in_query, &r->key))
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "the key is not correctly percent-encoded");
    if (r->key.has_failed) return http_fail_outcome(r, SHERD_NO_MEMORY);
    return http_is_key(http_view(&r->key)) || http_fail_outcome(r, SHERD_BAD_ARGUMENT);
}

static void on_namespace(void *context, enum sherd_outcome outcome)
{
    struct http_request *r = context;

    if (outcome != SHERD_OK) {
        http_fail_outcome(r, outcome);
        return;
    }
    r->known_ns = r->ns_name;
    http_request_resume(r);
}

static bool read_namespace(struct http_request *r, struct sherd_bytes name)
{
    if (name.size == 0 || name.size >= sizeof(r->ns_name))
        return http_fail_outcome(r, SHERD_NO_NAMESPACE);
    memcpy(r->ns_name, name.data, name.size);
    return true;
}

/* It comes before the namespace is looked up, so a refusal does not tell whether that exists. */
static bool check_access(struct http_request *r, const struct route *route)
{
    switch (route->scope) {
    case SCOPE_PUBLIC: return true;
    case SCOPE_ROLE: return http_check_role(r, route->role);
    case SCOPE_KEYS: return http_check_namespace(r, route->role);
    case SCOPE_KEY: return http_check_key(r, route->role, http_view(&r->key));
    case SCOPE_CHANGE: return http_change_is_allowed(r);
    default: return http_fail_outcome(r, SHERD_DENIED);
    }
}

static void find_namespace(struct http_request *r)
{
    http_request_await(
        r, sherd_ns_find_submit(r->server->client, r->ns_name, &r->ns, on_namespace, r));
}

void http_route(struct http_request *r)
{
    const char *method = r->web.method;
    struct sherd_bytes ns = {0}, key = {0};

    r->is_head = strcmp(method, "HEAD") == 0;
    r->query = http_text(r->web.target);

    struct sherd_bytes path = http_split(&r->query, '?');
    if (!read_length(r) || !check_origin(r, path)) return;

    const struct route *route = find_route(r, method, path, &ns, &key);
    if (!route) return;
    r->kind = route->kind;
    if (!ns.data) r->known_ns = r->server->gateway->ns;
    if (route->scope != SCOPE_PUBLIC && !http_sign_in(r, http_route)) return;
    if ((key.data && !read_key(r, key)) || (ns.data && !read_namespace(r, ns))) return;
    if (!check_access(r, route)) return;
    r->handler = route->handler;
    if (!http_query_has_only(r->query, route->parameters))
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "a query parameter is unknown or repeated; known here: %s",
                  *route->parameters != '\0' ? route->parameters : "none");
    else if (http_request_header(r, MHD_HTTP_HEADER_CONTENT_ENCODING) ||
             http_request_header(r, MHD_HTTP_HEADER_CONTENT_RANGE))
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "a request may have neither Content-Encoding nor Content-Range");
    else if ((r->state = calloc(1, r->handler->state_size + 1)) == NULL)
        http_fail_outcome(r, SHERD_NO_MEMORY);
    else if (ns.data)
        find_namespace(r);
}
