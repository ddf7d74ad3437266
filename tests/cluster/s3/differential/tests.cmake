# Random request sequences give the same results from sherd and from MinIO.
sherd_add_script(cluster s3_differential LONG BUSY SECONDS 60 TIMEOUT 900)
