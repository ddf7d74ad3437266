sherd_add_script(cluster context LONG WAITS SECONDS 10)
sherd_add_script(cluster busy_node LONG SERIAL SECONDS 30)
sherd_add_command(unit.simulate_policies LONG
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/simulate.py $<TARGET_FILE:sherd_bench>)
