sherd_add_script(cluster s3_listing PLAIN)
sherd_add_script(cluster s3_multipart)
sherd_add_script(cluster s3_upload_space PLAIN WAITS TIMEOUT 300)
