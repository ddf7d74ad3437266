# `sherd ledger`: on exports alone, and on a cluster.
sherd_add_script(cluster ledger_offline)
sherd_add_script(cluster ledger_commands LONG WAITS)
