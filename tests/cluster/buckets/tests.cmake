# What becomes of S3 buckets on a full store, in a backup, after a loss and when rules change.
sherd_add_script(cluster buckets_full PLAIN WAITS SECONDS 25)
sherd_add_script(cluster buckets_lost PLAIN SECONDS 20)
sherd_add_script(cluster buckets_restored PLAIN SECONDS 20)
