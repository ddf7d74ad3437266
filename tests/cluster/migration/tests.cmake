sherd_add_script(cluster migrate SECONDS 20)
