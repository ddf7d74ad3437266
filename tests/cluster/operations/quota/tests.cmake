sherd_add_script(cluster du_and_del)
sherd_add_script(cluster cache_goes_on)
