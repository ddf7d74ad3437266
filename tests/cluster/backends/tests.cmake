# One suite for every kind of origin, each against a real server.
add_executable(backend_probe ${CMAKE_CURRENT_LIST_DIR}/probe.c)
target_link_libraries(backend_probe PRIVATE sherd_flags sherd_server_core)

foreach(kind IN ITEMS file redis memcached http https s3)
  sherd_add_command(cluster.backend_${kind} WAITS SECONDS 3
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/backend.sh ${kind})
endforeach()
sherd_add_script(cluster backend_settings LONG)
