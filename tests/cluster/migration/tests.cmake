sherd_add_script(cluster migrate PLAIN SECONDS 20)
