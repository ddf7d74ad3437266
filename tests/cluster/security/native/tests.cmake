# Who may do what on the native port. The script starts the cluster, and runs the program.
add_executable(native_rights cluster/security/native/native_rights.c cluster/security/native/caller.c)
target_link_libraries(native_rights PRIVATE sherd_flags sherd_server_core PkgConfig::CMOCKA)
sherd_add_script(cluster native_rights SECONDS 6)
