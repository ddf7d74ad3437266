sherd_add_script(cluster mount_point WAITS SECONDS 12)
