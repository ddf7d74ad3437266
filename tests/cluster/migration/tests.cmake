sherd_add_script(cluster migrate LONG SECONDS 20)
