sherd_add_script(cluster cache_streams PLAIN SECONDS 15)
