# An acknowledged write reaches its origin, or somebody is told. Each part has a cluster of its own.
foreach(part IN ITEMS delivery unguarded lost unmounted)
  sherd_add_command(cluster.origin_faults_${part} WAITS SECONDS 35
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/origin_faults.sh ${part})
endforeach()
