sherd_add_script(cluster s3_objects LONG)
sherd_add_script(cluster s3_space LONG WAITS TIMEOUT 600)
sherd_add_script(cluster s3_outage LONG)
