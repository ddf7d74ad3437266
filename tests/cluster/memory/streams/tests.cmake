sherd_add_script(cluster cache_streams SECONDS 15)
