sherd_add_test(unit rota LINKS sherd_client_core)
sherd_add_test(unit shared_maps LINKS sherd_client_core sherd_fake_map LABELS tsan)
if(NOT SHERD_SANITIZE)
  add_dependencies(release_tests sherd_gateway)
  sherd_add_command(cluster.scaling_bench LONG SERIAL LABELS release
    COMMAND bench/performance.py ${PROJECT_BINARY_DIR} --only scaling --quick)
endif()
