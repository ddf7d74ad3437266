sherd_add_script(cluster index_lives LONG SECONDS 40)
