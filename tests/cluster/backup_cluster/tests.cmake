# A backup of a whole cluster.
sherd_add_script(cluster backup_cluster PLAIN SECONDS 25)
