# `sherd ledger`: on exports alone, and on a cluster.
sherd_add_script(cluster ledger_offline)
sherd_add_script(cluster ledger_commands WAITS)
add_executable(lose_block cluster/accounting/ledger/lose_block.c)
target_link_libraries(lose_block PRIVATE sherd_flags sherd_server_core)
