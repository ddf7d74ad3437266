sherd_add_script(cluster failover ARGS folder WAITS SECONDS 15)
sherd_add_command(cluster.failover_etcd PLAIN WAITS SECONDS 20
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/failover.sh etcd)
sherd_add_script(cluster etcd_outage PLAIN WAITS SECONDS 20)
sherd_add_script(cluster shared_etcd LONG WAITS SECONDS 10)
sherd_add_script(cluster single_keeper PLAIN WAITS SECONDS 12)
