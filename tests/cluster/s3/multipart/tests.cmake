sherd_add_script(cluster s3_listing)
sherd_add_script(cluster s3_multipart)
sherd_add_script(cluster s3_upload_space WAITS TIMEOUT 300)
