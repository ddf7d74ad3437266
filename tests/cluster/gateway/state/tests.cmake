sherd_add_script(cluster gateway_state LONG SECONDS 45 TIMEOUT 300)
