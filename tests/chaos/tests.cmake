# Servers and clients in network namespaces, under random faults. chaos/long.sh runs each variant.
sherd_sources(chaos_sources chaos chaos/faults)
add_executable(test_cluster_chaos ${chaos_sources})
target_link_libraries(test_cluster_chaos PRIVATE sherd_flags sherd_cluster_tests)
target_compile_definitions(test_cluster_chaos PRIVATE
  SHERD_SERVER="$<TARGET_FILE:sherd_server>" CHECK_HISTORY="$<TARGET_FILE:check_history>"
  $<$<BOOL:${SHERD_TEST_HOOKS}>:SHERD_TEST_HOOKS>)
add_dependencies(test_cluster_chaos check_history)

# A run keeps two cores busy, and may take four more minutes to meet every kind of fault.
sherd_add_command(cluster.chaos.keys LONG SERIAL TIMEOUT 900 LABELS sanitized
  COMMAND tests/chaos/keys.sh)
sherd_add_command(cluster.chaos_end LONG SERIAL COMMAND tests/chaos/interrupted.sh)

function(sherd_add_host_loss code nodes)
  sherd_add_command(cluster.host_loss.${code} ${ARGN} TIMEOUT 400 COMMAND test_cluster_chaos
    --faults hosts --code ${code} --nodes ${nodes} --store lmdb --minutes 0.02)
endfunction()
sherd_add_host_loss(4+2 6 PLAIN BUSY SECONDS 40)
sherd_add_host_loss(1+1 3 PLAIN BUSY SECONDS 50)
add_dependencies(plain_tests test_cluster_chaos)
sherd_add_host_loss(8+3 11 LONG SERIAL)
sherd_add_host_loss(2+1 3 LONG SERIAL)
sherd_add_host_loss(1+2 5 LONG SERIAL)
