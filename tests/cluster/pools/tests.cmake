# Pools on real servers.
sherd_add_script(cluster pools PLAIN WAITS SECONDS 40)
sherd_add_script(cluster pool_relief PLAIN WAITS SECONDS 50)
