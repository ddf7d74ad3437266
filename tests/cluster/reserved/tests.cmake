# The reserved key space. The script starts a cluster with keys, and runs the program.
add_executable(reserved_keys cluster/reserved/reserved_keys.c)
target_link_libraries(reserved_keys PRIVATE sherd_flags sherd PkgConfig::CMOCKA)
sherd_add_script(cluster reserved SECONDS 8)
sherd_add_command(cluster.reserved.losses LONG SECONDS 30
  COMMAND tests/cluster/reserved/reserved.sh --losses)
