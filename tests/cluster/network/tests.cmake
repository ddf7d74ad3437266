sherd_add_script(cluster host_names LONG SECONDS 20 WAITS)
