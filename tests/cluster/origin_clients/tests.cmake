# Namespaces with an origin, as clients see them.
add_executable(origin_library cluster/origin_clients/origin_library.c)
add_dependencies(plain_tests origin_library)
target_link_libraries(origin_library PRIVATE sherd_flags sherd::sherd PkgConfig::CMOCKA)
sherd_add_script(cluster origin_clients PLAIN SECONDS 25)
