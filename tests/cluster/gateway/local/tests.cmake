sherd_add_script(cluster gateway_local)
if(NOT SHERD_SANITIZE)
  add_dependencies(release_tests sherd_gateway)
  sherd_add_command(cluster.gateway_bench LONG SERIAL LABELS release
    COMMAND bench/gateway.py --quick ${PROJECT_BINARY_DIR})
endif()
