# The accountant across changes of the keeper, restarts, and the loss of its ledger.
sherd_add_script(cluster accountant_failover LONG WAITS SECONDS 60)
sherd_add_script(cluster accountant_recovery LONG WAITS SECONDS 60)
