sherd_add_script(cluster s3_listing LONG)
sherd_add_script(cluster s3_multipart LONG)
