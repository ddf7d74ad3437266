# Pools on real servers.
sherd_add_script(cluster pools LONG WAITS SECONDS 40)
sherd_add_script(cluster pool_relief LONG WAITS SECONDS 50)
