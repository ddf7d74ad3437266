sherd_add_script(cluster host_names SECONDS 20 WAITS)
