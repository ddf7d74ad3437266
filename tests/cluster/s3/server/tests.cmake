sherd_add_script(cluster s3_server PLAIN)
sherd_add_script(cluster s3_collector PLAIN WAITS SECONDS 35)
