# The client of etcd and the lease on top of it, against real members.
add_executable(etcd_cases cluster/etcd/etcd_cases.c)
add_dependencies(plain_tests etcd_cases)
target_include_directories(etcd_cases PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(etcd_cases PRIVATE sherd_flags sherd_lease_suite sherd_server_core
  PkgConfig::CMOCKA)
add_dependencies(etcd_cases sherd_cli sherd_server) # without which the harness skips a test
sherd_add_script(cluster etcd_lease PLAIN WAITS SECONDS 15)
sherd_add_script(cluster etcd_secure WAITS)
sherd_add_script(cluster etcd_members PLAIN WAITS SECONDS 10)
