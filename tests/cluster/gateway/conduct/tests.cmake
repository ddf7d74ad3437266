sherd_add_script(cluster gateway_conduct WAITS SECONDS 50 TIMEOUT 600)
sherd_add_script(cluster gateway_slow_readers PLAIN WAITS SECONDS 75 TIMEOUT 600)
sherd_add_script(cluster gateway_relayed PLAIN WAITS SECONDS 30 TIMEOUT 600)
