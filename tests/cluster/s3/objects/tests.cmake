sherd_add_script(cluster s3_objects)
sherd_add_script(cluster s3_pieces SECONDS 15)
sherd_add_script(cluster s3_space PLAIN WAITS SECONDS 170 TIMEOUT 600)
sherd_add_script(cluster s3_outage PLAIN WAITS)
