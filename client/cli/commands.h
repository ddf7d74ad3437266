/* commands.h - every command there is; the file of its group defines it. */
#ifndef SHERD_CLI_COMMANDS_H
#define SHERD_CLI_COMMANDS_H

#include "client/cli/cli.h"

/* cluster.c */
extern const struct cli_command cli_cluster_up, cli_cluster_down, cli_cluster_list;
extern const struct cli_command cli_cluster_kill, cli_cluster_start, cli_cluster_wipe;
extern const struct cli_command cli_cluster_add, cli_cluster_stop;
/* init.c */
extern const struct cli_command cli_cluster_init;
/* writes.c */
extern const struct cli_command cli_set, cli_mset, cli_cas, cli_incr, cli_append, cli_del;
extern const struct cli_command cli_prepend, cli_touch, cli_expire;
/* reads.c */
extern const struct cli_command cli_get, cli_mget, cli_exists, cli_ttl, cli_explain;
extern const struct cli_command cli_take, cli_attrs;
/* where.c */
extern const struct cli_command cli_where, cli_alloc;
/* refresh.c */
extern const struct cli_command cli_refresh;
/* unwritten.c */
extern const struct cli_command cli_origin_ls, cli_origin_discard;
/* txn.c */
extern const struct cli_command cli_txn;
/* undecided.c */
extern const struct cli_command cli_txn_ls, cli_txn_resolve;
/* watch.c */
extern const struct cli_command cli_watch;
/* scan.c, import.c */
extern const struct cli_command cli_scan, cli_import, cli_verify;
/* search.c */
extern const struct cli_command cli_search;
/* discover.c */
extern const struct cli_command cli_discover;
/* export.c */
extern const struct cli_command cli_export;
/* backup.c */
extern const struct cli_command cli_backup, cli_restore;
/* ns.c */
extern const struct cli_command cli_ns_list, cli_ns_show;
extern const struct cli_command cli_ns_create, cli_ns_set, cli_ns_drop;
/* token.c */
extern const struct cli_command cli_user_token;
/* user.c, user_list.c */
extern const struct cli_command cli_user_add, cli_user_rotate, cli_user_revoke, cli_user_list;
/* status.c, top.c, du.c, recover.c */
extern const struct cli_command cli_status, cli_top, cli_du, cli_recover;
/* context.c */
extern const struct cli_command cli_context;
/* keeper.c */
extern const struct cli_command cli_keeper_migrate;
/* node.c */
extern const struct cli_command cli_node_list, cli_node_add, cli_node_set;
extern const struct cli_command cli_node_drain, cli_node_remove;
/* pool.c */
extern const struct cli_command cli_pool_list, cli_pool_show, cli_pool_create, cli_pool_set;
extern const struct cli_command cli_pool_remove;
/* config.c */
extern const struct cli_command cli_config_list, cli_config_get, cli_config_set, cli_config_unset;
/* rebalance.c, whatif.c */
extern const struct cli_command cli_rebalance_status, cli_rebalance_pause, cli_rebalance_resume;
extern const struct cli_command cli_whatif_stop, cli_whatif_lose;
/* accounting.c */
extern const struct cli_command cli_accounting_on, cli_accounting_off, cli_accounting_show;
/* tenant.c */
extern const struct cli_command cli_tenant_create, cli_tenant_list, cli_tenant_show, cli_tenant_set;
extern const struct cli_command cli_tenant_renew, cli_tenant_statement, cli_credit_add, cli_settle;
/* cost.c */
extern const struct cli_command cli_cost_quote, cli_cost_show;
/* ledger.c */
extern const struct cli_command cli_ledger_show, cli_ledger_export, cli_ledger_verify;
/* completion.c */
extern const struct cli_command cli_completion;

/* Ends any transaction that a failed command line names. The command may have been meant as a step,
 * and a commit without it would write only a part. A transaction that is ended needlessly has
 * changed nothing. */
void cli_txn_end_after_failure(int argc, char **argv);

#endif
