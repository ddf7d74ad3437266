# Real servers and real faults. A test that needs much processor time is PLAIN. The programs have a
# small size, which is their default, and a full one.
add_library(sherd_cluster_tests STATIC
  cluster/harness/bank.c cluster/harness/cluster.c cluster/harness/keys.c cluster/harness/process.c
  cluster/harness/report.c cluster/harness/teller.c cluster/harness/watcher.c)
target_include_directories(sherd_cluster_tests PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(sherd_cluster_tests PUBLIC SHERD_CLI="$<TARGET_FILE:sherd_cli>")
target_link_libraries(sherd_cluster_tests
  PUBLIC sherd sherd_history_tests PkgConfig::JANSSON Threads::Threads PRIVATE sherd_flags)
add_dependencies(sherd_cluster_tests sherd_cli sherd_server)
add_executable(rot cluster/harness/rot.c)
target_link_libraries(rot PRIVATE sherd_flags sherd_server_core)
set(harness LINKS sherd_cluster_tests)
foreach(tests IN ITEMS plain_tests release_tests)
  add_dependencies(${tests} sherd sherd_static sherd_node sherd_cli sherd_server sherd_gateway
    sherd_bench sherd_manual io_fault rot uncertain)
endforeach()

# harness/
if(SHERD_SANITIZE MATCHES "address,undefined")
  add_executable(culprit cluster/harness/culprit.c)
  target_link_libraries(culprit PRIVATE sherd_flags sherd_cluster_tests)
  sherd_add_script(cluster harness WAITS SECONDS 7)
endif()

# bench/
sherd_add_script(cluster bench LONG BUSY SECONDS 100 TIMEOUT 600)
sherd_add_script(cluster report BUSY)
sherd_add_script(cluster rivals LONG SERIAL TIMEOUT 400)
sherd_add_script(cluster suite LONG SERIAL TIMEOUT 660)

# cli/
sherd_add_script(cluster cli PLAIN WAITS SECONDS 80 TIMEOUT 400)
sherd_add_script(cluster cli_memory LONG SERIAL TIMEOUT 300)
sherd_add_script(cluster defaults)
sherd_add_script(cluster exposed)
sherd_add_script(cluster init)
sherd_add_script(cluster input)
sherd_add_script(cluster once)
sherd_add_script(cluster outage PLAIN WAITS SECONDS 11)
sherd_add_script(cluster places PLAIN WAITS SECONDS 7)
sherd_add_script(cluster secure)
sherd_add_test(cluster usage SECONDS 6 LONG_ARGS --full ${harness})
sherd_add_script(cluster verdicts PLAIN WAITS SECONDS 40 TIMEOUT 400)
sherd_add_script(cluster zones PLAIN WAITS SECONDS 13)

# clocks/
sherd_add_script(cluster ahead PLAIN WAITS SECONDS 20 TIMEOUT 300)
sherd_add_script(cluster set_back SECONDS 5)

# disk/
sherd_add_script(cluster confirmation PLAIN WAITS SECONDS 16)
sherd_add_test(cluster damage BUSY LONG_ARGS --full ${harness})
sherd_add_test(cluster disk SECONDS 30 LONG_ARGS --full ${harness})
target_compile_definitions(test_cluster_disk PRIVATE
  SHERD_IO_FAULT_LIBRARY="$<TARGET_FILE:io_fault>")
add_dependencies(test_cluster_disk io_fault)
set_property(TEST cluster.disk APPEND PROPERTY ENVIRONMENT ASAN_OPTIONS=verify_asan_link_order=0)
sherd_add_script(cluster failing_disk TIMEOUT 400)
sherd_add_script(cluster hung_disk PLAIN WAITS SECONDS 30 TIMEOUT 400)
sherd_add_script(cluster no_room PLAIN WAITS SECONDS 17 TIMEOUT 400)
sherd_add_script(cluster old_store PLAIN WAITS SECONDS 35 TIMEOUT 300)
sherd_add_script(cluster own_disk PLAIN WAITS SECONDS 13)
sherd_add_script(cluster power PLAIN SERIAL TIMEOUT 400)
sherd_add_test(cluster restart BUSY SECONDS 10 LONG_ARGS --full ${harness})
sherd_add_script(cluster slow_disk SECONDS 10)
sherd_add_script(cluster slow_start PLAIN WAITS SECONDS 20 TIMEOUT 300)
sherd_add_script(cluster upgrade)

# keeper/
sherd_add_script(cluster audit PLAIN SECONDS 15 TIMEOUT 400)
sherd_add_script(cluster audit_txn LONG TIMEOUT 400)
sherd_add_script(cluster mistakes LONG SECONDS 50 TIMEOUT 300)
sherd_add_script(cluster namesake LONG BUSY)
sherd_add_script(cluster takeover PLAIN WAITS SECONDS 30 TIMEOUT 300)

# memory/
sherd_add_script(cluster cache PLAIN SECONDS 40 TIMEOUT 400)
sherd_add_test(cluster memory LONG SERIAL LONG_ARGS --full LABELS release ${harness})
sherd_add_script(cluster cache_quota PLAIN SECONDS 8)
sherd_add_script(cluster collection SECONDS 14)
sherd_add_script(cluster full_deletes SECONDS 4)
sherd_add_script(cluster tiers SECONDS 5)

# network/
sherd_add_script(cluster addresses)
sherd_add_script(cluster flood TIMEOUT 300)
sherd_add_test(cluster garbage SECONDS 10
  SOURCES cluster/network/false_server.c cluster/network/frames.c support/wire_messages.c
  ${harness} sherd_coord sherd_ecc PkgConfig::ZMQ)
sherd_add_test(cluster handles ${harness})
sherd_add_script(cluster in_transit)
sherd_add_script(cluster strangers SECONDS 5)

# recovery/
sherd_add_script(cluster dense PLAIN SECONDS 10)
sherd_add_script(cluster full_learner LONG TIMEOUT 600)
sherd_add_script(cluster full_voter LONG BUSY TIMEOUT 600 LABELS release)
sherd_add_test(cluster losses BUSY SECONDS 5 LONG_ARGS --full ${harness})
sherd_add_script(cluster lost_values PLAIN SECONDS 14)
sherd_add_test(cluster majority WAITS SECONDS 18 LONG_ARGS --full ${harness})
sherd_add_test(cluster rebuild BUSY SECONDS 12 LONG_ARGS --full LABELS tsan ${harness})
sherd_add_script(cluster rebuilt LONG TIMEOUT 400)
sherd_add_script(cluster returning SECONDS 11 TIMEOUT 300)
sherd_add_script(cluster revival PLAIN WAITS SECONDS 15)
sherd_add_test(cluster schedule LONG BUSY LONG_ARGS --full ${harness})
sherd_add_script(cluster stand_in PLAIN WAITS SECONDS 20)
sherd_add_script(cluster wide LONG SECONDS 10 TIMEOUT 300)
sherd_add_script(cluster wrong_shard PLAIN SECONDS 14)

# transactions/
sherd_add_script(cluster abandoned PLAIN SERIAL)
sherd_add_test(cluster bank SECONDS 13 ${harness})
sherd_add_test(cluster doomed ${harness})
sherd_add_script(cluster lost_record TIMEOUT 400)

# values/
sherd_add_script(cluster attributes PLAIN SECONDS 10)
sherd_add_test(cluster burst ${harness})
sherd_add_test(cluster dead_clients BUSY LONG_ARGS --full ${harness})
sherd_add_test(cluster large LONG_ARGS --full ${harness})
sherd_add_script(cluster ns PLAIN SECONDS 12)
sherd_add_test(cluster scan ${harness} sherd_ecc)
sherd_add_test(cluster async ${harness})
sherd_add_test(cluster stale_map WAITS SECONDS 5 ${harness})
sherd_add_test(cluster watch SECONDS 20 ${harness})
sherd_add_script(cluster watch_end)
sherd_add_test(cluster watch_gaps SECONDS 11 TIMEOUT 400 LONG_ARGS --full ${harness} sherd_ecc)

# These need the sanitizers or the test hooks at full size too.
if(SHERD_SANITIZE)
  foreach(name IN ITEMS bank garbage watch)
    sherd_add_command(cluster.${name}.full LONG SERIAL TIMEOUT 3600 LABELS sanitized
      COMMAND test_cluster_${name} --full)
  endforeach()
endif()

# These judge memory, speed or the installed files, which mean nothing under a sanitizer.
if(NOT SHERD_SANITIZE)
  add_dependencies(release_tests sherd_bench_store)
  sherd_add_script(cluster installed PLAIN)
  sherd_add_script(cluster limits PLAIN)
  sherd_add_script(cluster held PLAIN SERIAL TIMEOUT 300)
  sherd_add_script(cluster resident PLAIN SERIAL TIMEOUT 300)
  sherd_add_script(cluster returned PLAIN SECONDS 7)
  sherd_add_test(cluster stopped_readers PLAIN SECONDS 10 ${harness})
  set(measured LONG SERIAL TIMEOUT 3600 LABELS release)
  sherd_add_script(cluster cache_churn ${measured} ARGS 60)
  sherd_add_script(cluster cache_load ${measured} ARGS 120)
  foreach(name IN ITEMS contention group_commit large_speed mixes)
    sherd_add_script(cluster ${name} ${measured})
  endforeach()
  sherd_add_command(cluster.returned.long LONG WAITS LABELS release
    COMMAND tests/cluster/memory/returned.sh --full)
  sherd_add_command(cluster.held.long ${measured} COMMAND tests/cluster/memory/held.sh --full)
  sherd_add_command(cluster.demo PLAIN SECONDS 10 TIMEOUT 300 COMMAND client/demo.sh)
endif()
