# Namespaces with the engine raft, as servers and etcd see them.
add_executable(raft_jobs cluster/raft_server/raft_jobs.c)
target_include_directories(raft_jobs PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(raft_jobs PRIVATE sherd_flags sherd_server_core PkgConfig::CMOCKA)
sherd_add_script(cluster raft_jobs WAITS SECONDS 5)
sherd_add_script(cluster raft_upkeep LONG WAITS SECONDS 15)
sherd_add_script(cluster raft_full LONG BUSY SECONDS 90 TIMEOUT 900)
sherd_add_script(cluster raft_engines LONG BUSY SECONDS 30 TIMEOUT 600)
