sherd_add_script(cluster search_index LONG WAITS SECONDS 40)
