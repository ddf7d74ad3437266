# Clients and commands find the keeper through the nodes, also while it changes.
add_executable(across_failover cluster/finding/across_failover.c)
target_link_libraries(across_failover PRIVATE sherd_flags sherd_client_core)
sherd_add_script(cluster keeper_calls LONG SECONDS 15 WAITS)
sherd_add_script(cluster keeper_status LONG SECONDS 15 WAITS)
