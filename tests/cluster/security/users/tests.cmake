sherd_add_script(cluster user_commands PLAIN SECONDS 12 WAITS)
