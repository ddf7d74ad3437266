sherd_add_script(cluster gateway_metrics WAITS SECONDS 6)
