sherd_add_script(cluster gateway_control LONG SECONDS 20)
