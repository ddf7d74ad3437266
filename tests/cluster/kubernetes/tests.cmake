set(chart_test ${CMAKE_CURRENT_LIST_DIR}/chart.sh)
sherd_add_command(cluster.helm_lint LONG COMMAND ${chart_test} lint)
sherd_add_command(cluster.helm_schema LONG TIMEOUT 300 SECONDS 20 COMMAND ${chart_test} schema)
foreach(check IN ITEMS cluster losses external)
  sherd_add_command(cluster.helm_${check} LONG BUSY TIMEOUT 900 SECONDS 90
    COMMAND ${chart_test} ${check})
endforeach()
