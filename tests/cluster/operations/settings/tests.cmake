sherd_add_script(cluster settings)
