sherd_add_script(cluster returning WAITS TIMEOUT 300)
