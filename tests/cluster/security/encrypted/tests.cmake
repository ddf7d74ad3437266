sherd_add_script(cluster encrypted)
