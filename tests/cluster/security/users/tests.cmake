sherd_add_script(cluster user_commands SECONDS 12 WAITS)
