sherd_add_script(cluster s3_server LONG)
sherd_add_script(cluster s3_collector LONG)
