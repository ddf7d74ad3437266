sherd_add_script(cluster server_metrics PLAIN WAITS SECONDS 15)
sherd_add_command(unit.metrics_list COMMAND ${CMAKE_CURRENT_LIST_DIR}/metrics_list.py ${CMAKE_C_COMPILER})
sherd_add_test(cluster monitor LINKS sherd_server_core)
