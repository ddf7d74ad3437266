sherd_add_script(cluster top LONG)
