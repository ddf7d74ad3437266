sherd_add_script(cluster gateway_tls SECONDS 8)
