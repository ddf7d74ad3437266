# The audit of contributed nodes, and the guards around tenants and the ledger.
sherd_add_test(cluster storage_audit LONG SECONDS 20 LINKS sherd_server_core sherd_cluster_tests)
add_executable(free_rider cluster/accounting/audit/free_rider.c)
target_link_libraries(free_rider PRIVATE sherd_flags sherd_server_core)
sherd_add_script(cluster tenant_guards LONG SECONDS 30)
