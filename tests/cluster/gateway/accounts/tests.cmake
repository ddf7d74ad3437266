sherd_add_script(cluster gateway_accounts LONG SECONDS 30 TIMEOUT 600)
