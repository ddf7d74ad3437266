sherd_add_script(cluster gateway_access SECONDS 12)
