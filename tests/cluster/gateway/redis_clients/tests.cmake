sherd_add_script(cluster gateway_redis_clients SECONDS 12)
sherd_add_script(cluster gateway_redis_random LONG BUSY SECONDS 60 TIMEOUT 600)
