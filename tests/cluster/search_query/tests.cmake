sherd_add_script(cluster search_query LONG SECONDS 50 TIMEOUT 600)
