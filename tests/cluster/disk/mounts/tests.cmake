sherd_add_script(cluster mount_point PLAIN WAITS SECONDS 12)
