sherd_add_script(cluster gateway_redis SECONDS 8)
