# Namespaces with the engine raft, as clients see them.
add_executable(raft_library cluster/raft/raft_library.c)
add_dependencies(plain_tests raft_library)
target_link_libraries(raft_library PRIVATE sherd_flags sherd::sherd PkgConfig::CMOCKA)
sherd_add_script(cluster raft_clients PLAIN SECONDS 20)
sherd_add_script(cluster raft_failures LONG SECONDS 25)
