sherd_add_script(cluster gateway_memcached SECONDS 8)
sherd_find_one(script cluster/gateway_memcached.sh)
sherd_add_command(cluster.gateway_memcached.long LONG TIMEOUT 900 COMMAND ${script} --long)
