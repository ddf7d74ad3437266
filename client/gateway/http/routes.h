/* routes.h - decides whether a request is admitted, and which handler serves it. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_ROUTES_H
#define SHERD_CLIENT_GATEWAY_HTTP_ROUTES_H

#include "client/gateway/http/request.h"

extern const struct http_handler http_get_value;                    /* download.c */
extern const struct http_handler http_put_value, http_delete_value; /* upload.c */
extern const struct http_handler http_list_keys;                    /* listing.c */
extern const struct http_handler http_stream_changes;               /* changes.c */
extern const struct http_handler http_get_stats, http_get_nodes;    /* survey.c */
extern const struct http_handler http_get_dashboard;                /* dashboard.c */
extern const struct http_handler http_get_openapi;                  /* openapi.c */
extern const struct http_handler http_get_where, http_get_alloc;    /* admin/where.c */
extern const struct http_handler http_get_context;                  /* admin/context.c */
extern const struct http_handler http_get_namespaces;               /* admin/namespaces.c */
extern const struct http_handler http_refresh;                      /* admin/origin.c */
/* state/reports.c */
extern const struct http_handler http_get_status, http_get_top, http_get_du, http_get_rebalance;
/* state/whatif.c */
extern const struct http_handler http_whatif_stop, http_whatif_lose, http_whatif_drain;
extern const struct http_handler http_search; /* search/route.c */
/* admin/pools.c */
extern const struct http_handler http_get_pools, http_create_pool, http_set_pool, http_remove_pool;
/* admin/session.c */
extern const struct http_handler http_get_session, http_open_session, http_end_session;
/* admin/ns_changes.c */
extern const struct http_handler http_create_namespace, http_set_namespace, http_drop_namespace;
extern const struct http_handler http_get_buckets;
/* admin/settings.c */
extern const struct http_handler http_get_settings, http_set_setting, http_unset_setting;
/* admin/members.c */
extern const struct http_handler http_drain_node, http_activate_node;
extern const struct http_handler http_pause_rebalance, http_resume_rebalance;
/* admin/local_nodes.c */
extern const struct http_handler http_stop_node, http_kill_node, http_start_node;
/* accounts/prices.c */
extern const struct http_handler http_get_accounting, http_get_quote;
/* accounts/tenants.c */
extern const struct http_handler http_list_tenants, http_get_tenant, http_get_statement;
/* accounts/payments.c */
extern const struct http_handler http_add_credit, http_settle;
/* accounts/blocks.c */
extern const struct http_handler http_get_blocks;
/* operations.c */
extern const struct http_handler http_batch_get, http_batch_put, http_transact;
extern const struct http_handler http_cache_get, http_cache_set;
extern const struct http_handler http_transaction_start, http_transaction_commit,
    http_transaction_rollback;

/* Fills in the request from its head, or replies with an error. It may wait for the sign-in, and
 * for the number of the namespace. `target` is not decoded. Both strings must last as long as the
 * request. */
void http_route(struct http_request *r);

#endif
