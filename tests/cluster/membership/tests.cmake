# Nodes that are added, changed and removed while the cluster serves.
sherd_add_script(cluster join PLAIN WAITS SECONDS 20)
sherd_add_script(cluster leave LONG WAITS SECONDS 30)
sherd_add_script(cluster join_secure LONG WAITS SECONDS 15)
sherd_add_test(unit node_changes LINKS sherd_coord)
