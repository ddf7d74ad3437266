sherd_add_script(cluster rolling PLAIN SECONDS 15 ARGS memory)
sherd_add_command(cluster.rolling_disk LONG SECONDS 20
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/rolling.sh disk)
sherd_add_script(cluster image_faults WAITS SECONDS 20 ARGS disk)
sherd_add_command(cluster.image_faults_memory LONG WAITS SECONDS 30
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/image_faults.sh memory)
