sherd_add_script(cluster s3_objects)
sherd_add_script(cluster s3_space PLAIN WAITS TIMEOUT 600)
sherd_add_script(cluster s3_outage)
