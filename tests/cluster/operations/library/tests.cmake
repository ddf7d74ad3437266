sherd_add_script(cluster fetched LONG BUSY SECONDS 15)
