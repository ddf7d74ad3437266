# sherd rebalance and sherd whatif.
sherd_add_script(cluster rebalance_commands LONG)
sherd_add_script(cluster whatif PLAIN SECONDS 15)
foreach(action IN ITEMS stop lose)
  sherd_add_command(cluster.whatif_${action} LONG TIMEOUT 900 SECONDS 120
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/whatif.sh ${action})
endforeach()
