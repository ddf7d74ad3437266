# What becomes of Raft namespaces and of `status` when etcd is restored, guarded, down or short of disk.
foreach(name IN ITEMS etcd_restored etcd_status etcd_full_disk)
  sherd_add_command(cluster.${name} PLAIN WAITS SECONDS 15
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/${name}.sh)
endforeach()
