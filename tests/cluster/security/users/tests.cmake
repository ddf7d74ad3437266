sherd_add_script(cluster user_commands LONG SECONDS 12 WAITS)
