sherd_add_script(cluster shared_keeper WAITS SECONDS 8)
sherd_add_script(cluster local_etcd LONG WAITS SECONDS 20)
sherd_add_script(cluster init_etcd LONG WAITS SECONDS 12)
sherd_add_script(cluster local_add LONG WAITS SECONDS 10)
sherd_add_command(cluster.local_add_secure LONG
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/local_add.sh ARGS --secure --metrics --etcd)
