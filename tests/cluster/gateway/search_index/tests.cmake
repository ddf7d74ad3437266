sherd_add_script(cluster search_index PLAIN WAITS SECONDS 40)
