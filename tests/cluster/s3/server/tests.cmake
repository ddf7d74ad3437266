sherd_add_script(cluster s3_server)
sherd_add_script(cluster s3_collector PLAIN WAITS SECONDS 90)
