sherd_add_script(cluster upgrade_store_6 SECONDS 20)
