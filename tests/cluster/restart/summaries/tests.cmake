sherd_add_script(cluster summaries LONG SECONDS 15 ARGS disk)
sherd_add_command(cluster.summaries_memory LONG SECONDS 15
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/summaries.sh memory)
