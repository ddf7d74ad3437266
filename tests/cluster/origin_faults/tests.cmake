# An acknowledged write reaches its origin, or somebody is told. Each part has a cluster of its own.
sherd_add_command(cluster.origin_faults_unguarded WAITS SECONDS 35
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/origin_faults.sh unguarded)
foreach(part IN ITEMS delivery lost unmounted)
  sherd_add_command(cluster.origin_faults_${part} PLAIN WAITS SECONDS 35
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/origin_faults.sh ${part})
endforeach()
