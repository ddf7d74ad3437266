# Servers and clients in network namespaces, under random faults. chaos/long.sh runs them for an hour.
sherd_sources(chaos_sources chaos)
add_executable(test_cluster_chaos ${chaos_sources})
target_link_libraries(test_cluster_chaos PRIVATE sherd_flags sherd_cluster_tests)
target_compile_definitions(test_cluster_chaos PRIVATE
  SHERD_SERVER="$<TARGET_FILE:sherd_server>" CHECK_HISTORY="$<TARGET_FILE:check_history>"
  $<$<BOOL:${SHERD_TEST_HOOKS}>:SHERD_TEST_HOOKS>)
add_dependencies(test_cluster_chaos check_history)

# A run keeps two cores busy, and fails if it is too slow to meet every kind of fault.
set(chaos LONG SERIAL TIMEOUT 900 COMMAND test_cluster_chaos)
sherd_add_command(cluster.chaos ${chaos} --minutes 4 --seed 1)
sherd_add_command(cluster.chaos.etcd ${chaos} --minutes 5 --seed 2 --lease etcd)
sherd_add_command(cluster.chaos.lmdb ${chaos} --minutes 5 --seed 4 --store lmdb)
sherd_add_command(cluster.chaos.transactions ${chaos} --minutes 5 --seed 5 --tellers 6)
sherd_add_command(cluster.chaos.moves ${chaos} --minutes 5 --seed 6 --store lmdb --moves yes)
sherd_add_command(cluster.chaos.keys LONG SERIAL TIMEOUT 900 COMMAND tests/chaos/keys.sh)
sherd_add_command(cluster.chaos_end LONG SERIAL COMMAND tests/chaos/interrupted.sh)
