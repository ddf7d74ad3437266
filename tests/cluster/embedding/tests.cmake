add_executable(embedding_host ${CMAKE_CURRENT_LIST_DIR}/host.c)
target_link_libraries(embedding_host PRIVATE sherd_flags sherd::node sherd::sherd)
sherd_add_script(cluster embedded_node ARGS $<TARGET_FILE:embedding_host> WAITS SECONDS 5)
sherd_add_command(cluster.embedded_join LONG WAITS SECONDS 20
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/embedded_join.sh $<TARGET_FILE:embedding_host>)
sherd_add_script(cluster embedded_example LONG WAITS SECONDS 8 ARGS "${SHERD_SANITIZE}")
sherd_add_script(cluster python_client SECONDS 20)
