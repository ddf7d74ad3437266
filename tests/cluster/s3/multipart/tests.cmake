sherd_add_script(cluster s3_listing LONG)
sherd_add_script(cluster s3_multipart LONG)
sherd_add_script(cluster s3_upload_space LONG WAITS TIMEOUT 300)
