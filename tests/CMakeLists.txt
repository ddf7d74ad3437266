# sherd_add_test(unit writer LINKS sherd_coord): unit/coord/operation/test_writer.c becomes the test unit.writer
#   SOURCES  more files, from this folder or absolute    LINKS   targets
#   ARGS     of the executable                           LABELS  besides the first, such as tsan
#   TIMEOUT  seconds, 180 unless said                    LONG    only `run.sh --long` runs it
#   SERIAL   nothing else runs meanwhile: for ports, and for what two processors can just do
#   WAITS    it mostly waits: no other that does, and has a cluster, runs meanwhile
#   CALM     ... and no limit of time in it is tight: may run beside one that WAITS
#   HEAVY    with a sanitizer it gets --small; NAME.full (--long) and the release build run all
#   LONG_ARGS  with these it is NAME.long, which `run.sh --long` runs without a sanitizer
# Each line names a file that exists: a test that is registered is a test that runs.
add_custom_target(tsan_tests) # those with the label `tsan`, which the preset of that name builds
# What run.sh needs of the release build: what ships, and what is tested there.
add_custom_target(release_tests)
function(sherd_find_test result label file)
  file(GLOB_RECURSE found ${label}/${file})
  if(NOT found)
    set(found ${CMAKE_CURRENT_SOURCE_DIR}/chaos/${file})
  endif()
  set(${result} ${found} PARENT_SCOPE)
endfunction()
function(sherd_add_test label name)
  cmake_parse_arguments(PARSE_ARGV 2 arg "LONG;SERIAL;WAITS;CALM;HEAVY" "TIMEOUT"
    "SOURCES;LINKS;ARGS;LONG_ARGS;LABELS")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "sherd_add_test(${label} ${name}): what is ${arg_UNPARSED_ARGUMENTS}?")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 180)
  endif()
  set(configurations "")
  if(arg_LONG)
    set(configurations CONFIGURATIONS long)
  endif()
  if(arg_HEAVY)
    list(APPEND arg_LABELS release)
  endif()
  set(target test_${label}_${name})
  sherd_find_test(source ${label} test_${name}.c)
  add_executable(${target} ${source} ${arg_SOURCES})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE sherd_flags ${arg_LINKS} PkgConfig::CMOCKA)
  if(SHERD_SANITIZE AND label MATCHES "unit|cluster" AND NOT arg_HEAVY AND NOT source MATCHES "/server/store/")
    # Its own lines run for a moment; optimized they take twice as long to compile.
    set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS -O0)
  endif()
  if(tsan IN_LIST arg_LABELS)
    add_dependencies(tsan_tests ${target})
  endif()
  if(release IN_LIST arg_LABELS OR arg_LONG_ARGS)
    add_dependencies(release_tests ${target})
  endif()
  set(tests ${label}.${name})
  if(arg_HEAVY AND SHERD_SANITIZE)
    add_test(NAME ${label}.${name}.full CONFIGURATIONS long COMMAND ${target} ${arg_ARGS}
      WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    list(APPEND tests ${label}.${name}.full)
    list(APPEND arg_ARGS --small)
  endif()
  add_test(NAME ${label}.${name} ${configurations} COMMAND ${target} ${arg_ARGS}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${tests} PROPERTIES
    LABELS "${label};${arg_LABELS}" TIMEOUT ${arg_TIMEOUT} SKIP_RETURN_CODE 77
    RUN_SERIAL ${arg_SERIAL})
  if(arg_LONG_ARGS AND NOT SHERD_SANITIZE)
    add_test(NAME ${label}.${name}.long CONFIGURATIONS long COMMAND ${target} ${arg_LONG_ARGS})
    set_tests_properties(${label}.${name}.long PROPERTIES LABELS "${label};release" TIMEOUT 1200)
  endif()
  if(arg_WAITS)
    sherd_waits("${tests}" cluster)
  elseif(arg_CALM)
    sherd_waits("${tests}" calm)
  endif()
endfunction()

# They begin first, so that the others run beside them.
function(sherd_waits test lock)
  set_tests_properties(${test} PROPERTIES RESOURCE_LOCK ${lock} COST 1000)
endfunction()

# sherd_add_script(cluster kill): cluster/kill.sh becomes the test cluster.kill. The script finds
# the build folder in SHERD_BUILD; it exits with 77 to say that it cannot run here, and why.
function(sherd_add_script label name)
  cmake_parse_arguments(PARSE_ARGV 2 arg "LONG;SERIAL;WAITS;CALM" "TIMEOUT" "ARGS;LABELS")
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  set(configurations "")
  if(arg_LONG)
    set(configurations CONFIGURATIONS long)
  endif()
  sherd_find_test(script ${label} ${name}.sh)
  add_test(NAME ${label}.${name} ${configurations}
    COMMAND ${script} ${arg_ARGS}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${label}.${name} PROPERTIES
    LABELS "${label};${arg_LABELS}" TIMEOUT ${arg_TIMEOUT} SKIP_RETURN_CODE 77
    RUN_SERIAL ${arg_SERIAL}
    ENVIRONMENT SHERD_BUILD=${PROJECT_BINARY_DIR})
  if(arg_WAITS)
    sherd_waits(${label}.${name} cluster)
  elseif(arg_CALM)
    sherd_waits(${label}.${name} calm)
  endif()
endfunction()

# sherd_add_support(NAME SOURCES... [LINKS...]): what several tests share is compiled once. Each
# that links NAME gets its objects, all of them: so they may stand in for a library's.
function(sherd_add_support name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LINKS")
  add_library(${name} OBJECT ${arg_UNPARSED_ARGUMENTS})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PUBLIC ${arg_LINKS} PRIVATE sherd_flags)
endfunction()

sherd_add_support(sherd_fake_cluster support/fake_cluster.c support/client_fixture.c
  LINKS sherd_client_core PkgConfig::CMOCKA)
# For the background thread's parts: an engine without a network.
sherd_add_support(sherd_fake_engine support/fake_engine.c
  ${PROJECT_SOURCE_DIR}/client/base/clock.c ${PROJECT_SOURCE_DIR}/client/base/log.c
  LINKS sherd_server_core PkgConfig::CMOCKA)
sherd_add_support(sherd_store_model unit/server/store/store_model.c LINKS sherd_server_core PkgConfig::CMOCKA)
sherd_add_support(sherd_lmdb_fixture unit/server/store/lmdb/lmdb_fixture.c unit/server/store/store_content.c
  LINKS sherd_server_core PkgConfig::LMDB PkgConfig::CMOCKA)

# Style and layers, as tests.
sherd_add_script(lint layers)
sherd_add_script(lint layers_refuse)
sherd_add_script(lint words)
sherd_add_script(lint promises)
add_test(NAME lint.pure
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint/pure.sh $<TARGET_OBJECTS:sherd_coord>
  COMMAND_EXPAND_LISTS)
set_tests_properties(lint.pure PROPERTIES LABELS lint)

# Unit tests are registered beside their files. Paths there are relative to this folder.
file(GLOB_RECURSE unit_tests CONFIGURE_DEPENDS unit/tests.cmake)
foreach(file IN LISTS unit_tests)
  include(${file})
endforeach()

# The same disk that fails, for other processes: LD_PRELOAD, so without a sanitizer of its own.
add_library(io_fault MODULE support/io_fault.c)
target_compile_definitions(io_fault PRIVATE _GNU_SOURCE)
target_include_directories(io_fault PRIVATE
  ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/coord/include)
target_link_libraries(io_fault PRIVATE ${CMAKE_DL_LIBS})

# history: is what callers saw linearizable? For the simulator, for cluster tests, for anybody.
add_library(sherd_history_tests STATIC
  history/check.c history/explain.c history/history.c history/memo.c history/problem.c
  history/order.c history/read.c history/write.c)
target_include_directories(sherd_history_tests PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(sherd_history_tests PUBLIC PkgConfig::JANSSON Threads::Threads
  PRIVATE sherd_flags)
add_executable(check_history history/check_history.c)
target_link_libraries(check_history PRIVATE sherd_flags sherd_history_tests)
sherd_add_script(history check_history)
sherd_add_test(history check LINKS sherd_history_tests)
sherd_add_test(history order LINKS sherd_history_tests)
sherd_add_test(history json SOURCES history/generate.c LINKS sherd_history_tests LABELS tsan)
sherd_add_test(history random TIMEOUT 300 SOURCES history/brute.c history/generate.c
  LINKS sherd_history_tests)

# sim: whole clusters on virtual time. simulation/run.sh runs 200 000 schedules of the release build,
# these are a few for each build; one with sanitizers takes a part of them.
add_executable(test_simulation
  simulation/scenarios/audit.c simulation/cluster.c simulation/actors/daemon.c simulation/actors/engine.c
  simulation/scenarios/expiry.c simulation/faults/faults.c simulation/scenarios/feed.c simulation/actors/keeper.c simulation/actors/load.c
  simulation/scenarios/locks.c simulation/faults/losses.c simulation/scenarios/markers.c simulation/scenarios/namespaces.c
  simulation/network.c simulation/actors/node.c simulation/actors/pieces.c simulation/scenarios/settled.c simulation/shrink.c simulation/story.c
  simulation/scenarios/straddle.c simulation/test_simulation.c simulation/scenarios/transactions.c simulation/actors/value.c
  simulation/scenarios/uploads.c simulation/faults/weather.c simulation/world.c
  ${PROJECT_SOURCE_DIR}/client/value/compute.c ${PROJECT_SOURCE_DIR}/client/base/log.c
  ${PROJECT_SOURCE_DIR}/server/recovery/chunks.c ${PROJECT_SOURCE_DIR}/server/recovery/jobs.c
  ${PROJECT_SOURCE_DIR}/server/service/sessions.c)
target_include_directories(test_simulation PRIVATE
  ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/client/include)
target_link_libraries(test_simulation PRIVATE
  sherd_flags sherd_coord sherd_ecc sherd_history_tests PkgConfig::BSD)
add_dependencies(release_tests test_simulation sherd_cli sherd_server sherd_bench)
function(sherd_add_simulation name)
  add_test(NAME sim.${name} COMMAND test_simulation ${ARGN})
  set_tests_properties(sim.${name} PROPERTIES LABELS sim TIMEOUT 400)
  if(SHERD_SANITIZE)
    set_tests_properties(sim.${name} PROPERTIES ENVIRONMENT SHERD_SIMULATION_PERCENT=3)
  endif()
endfunction()
foreach(code IN ITEMS 1+2 1+3 2+1 2+2 3+2 4+2 3+4 8+3)
  sherd_add_simulation(${code} --code ${code} --runs 2000)
endforeach()
sherd_add_simulation(takeover --code 1+2 --takeover --runs 1000)
sherd_add_simulation(rack --code 4+2 --rack --runs 500)
sherd_add_simulation(straddle --code 1+2 --straddle --runs 1000)
sherd_add_simulation(expiry --code 2+1 --expiry --runs 500)
sherd_add_simulation(cache --code 2+1 --cache --runs 500)
sherd_add_simulation(namespaces --code 2+1 --namespaces --runs 300)
sherd_add_simulation(uploads --code 2+1 --uploads --runs 300)

# cluster: real servers, real faults; the same programs in full size are the acceptance of their
# issue (acceptance/). They find the executable as SHERD_CLI, and clean up after themselves.
add_library(sherd_cluster_tests STATIC
  cluster/harness/bank.c cluster/harness/cluster.c cluster/harness/keys.c cluster/harness/process.c cluster/harness/report.c
  cluster/harness/teller.c cluster/harness/watcher.c)
target_include_directories(sherd_cluster_tests PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(sherd_cluster_tests PUBLIC
  SHERD_CLI="$<TARGET_FILE:sherd_cli>")
target_link_libraries(sherd_cluster_tests PUBLIC
  sherd sherd_history_tests PkgConfig::JANSSON Threads::Threads
  PRIVATE sherd_flags)
add_dependencies(sherd_cluster_tests sherd_cli sherd_server)
foreach(name IN ITEMS losses schedule majority)
  sherd_add_test(cluster ${name} SERIAL TIMEOUT 180 ARGS --small LINKS sherd_cluster_tests)
endforeach()
foreach(name IN ITEMS usage large)
  sherd_add_test(cluster ${name} CALM TIMEOUT 180 ARGS --small LINKS sherd_cluster_tests)
endforeach()
set_property(TEST cluster.large APPEND PROPERTY ENVIRONMENT # why: in that file
  LSAN_OPTIONS=print_suppressions=0:suppressions=${CMAKE_CURRENT_SOURCE_DIR}/lsan.supp)
foreach(name IN ITEMS bank burst damage dead_clients stale_map watch)
  sherd_add_test(cluster ${name} WAITS TIMEOUT 180 ARGS --small LINKS sherd_cluster_tests)
endforeach()
sherd_add_test(cluster doomed LINKS sherd_cluster_tests)
sherd_add_test(cluster scan LINKS sherd_cluster_tests sherd_ecc)
sherd_add_test(cluster watch_gaps WAITS TIMEOUT 400 LONG_ARGS --full
  LINKS sherd_cluster_tests sherd_ecc)
sherd_add_test(cluster rebuild SERIAL TIMEOUT 180 ARGS --small
  LINKS sherd_cluster_tests LABELS tsan) # all threads of servers and clients
sherd_add_test(cluster garbage SERIAL TIMEOUT 180 ARGS --small
  SOURCES cluster/network/false_server.c cluster/network/frames.c support/wire_messages.c
  LINKS sherd_cluster_tests sherd_coord sherd_ecc PkgConfig::ZMQ)
sherd_add_test(cluster restart SERIAL TIMEOUT 180 ARGS --small
  LINKS sherd_cluster_tests)
sherd_add_test(cluster disk WAITS TIMEOUT 180 ARGS --small LINKS sherd_cluster_tests)
target_compile_definitions(test_cluster_disk PRIVATE
  SHERD_IO_FAULT_LIBRARY="$<TARGET_FILE:io_fault>")
add_dependencies(test_cluster_disk io_fault)
set_property(TEST cluster.disk APPEND PROPERTY ENVIRONMENT ASAN_OPTIONS=verify_asan_link_order=0)
sherd_add_script(cluster cli CALM TIMEOUT 400) # two minutes, where nothing else runs
sherd_add_script(cluster ns CALM TIMEOUT 180)
sherd_add_script(cluster cache WAITS TIMEOUT 400)
sherd_add_script(cluster set_back WAITS TIMEOUT 180)
sherd_add_script(cluster ahead WAITS TIMEOUT 300)
sherd_add_script(cluster in_transit WAITS TIMEOUT 180)
sherd_add_script(cluster wrong_shard WAITS TIMEOUT 180)
sherd_add_script(cluster bench CALM TIMEOUT 400 ARGS --small)
sherd_add_script(cluster report)
sherd_add_script(cluster suite SERIAL TIMEOUT 660 LONG)
sherd_add_script(cluster rivals SERIAL TIMEOUT 400 LONG)
sherd_add_script(cluster power SERIAL TIMEOUT 400 LONG)
sherd_add_script(cluster abandoned SERIAL LONG)
sherd_add_script(cluster audit WAITS TIMEOUT 400)
sherd_add_script(cluster rebuilt WAITS TIMEOUT 400 LONG)
sherd_add_script(cluster full_learner WAITS TIMEOUT 600 LONG)
sherd_add_script(cluster slow_start WAITS TIMEOUT 300 LONG)
sherd_add_script(cluster full_voter WAITS TIMEOUT 600 LONG)
sherd_add_script(cluster audit_txn WAITS TIMEOUT 400 LONG)
sherd_add_script(cluster lost_record WAITS TIMEOUT 400)
sherd_add_script(cluster no_room WAITS TIMEOUT 400)
sherd_add_script(cluster failing_disk WAITS TIMEOUT 400 LONG)
sherd_add_script(cluster hung_disk WAITS TIMEOUT 400 LONG)
sherd_add_script(cluster verdicts WAITS TIMEOUT 400 LONG)
sherd_add_script(cluster addresses)
sherd_add_script(cluster strangers)
sherd_add_script(cluster namesake WAITS)
sherd_add_script(cluster flood WAITS TIMEOUT 300)
sherd_add_script(cluster mistakes WAITS TIMEOUT 300)
sherd_add_script(cluster old_store WAITS TIMEOUT 300)
sherd_add_script(cluster takeover WAITS TIMEOUT 300)
sherd_add_script(cluster wide CALM TIMEOUT 300)
sherd_add_script(cluster zones WAITS)
sherd_add_script(cluster places WAITS)
if(SHERD_SANITIZE MATCHES "address,undefined")
  add_executable(culprit cluster/harness/culprit.c)
  target_link_libraries(culprit PRIVATE sherd_flags sherd_cluster_tests)
  sherd_add_script(cluster harness)
endif()

# chaos: servers and clients in network namespaces, for two minutes, and for one with their state on
# disk; chaos_long.sh has an hour.
sherd_add_test(cluster chaos WAITS TIMEOUT 900 ARGS --minutes 2 --seed 1
  SOURCES chaos/cluster.c chaos/events.c chaos/faults.c
    chaos/history.c chaos/links.c chaos/dice.c chaos/allowance.c chaos/net.c chaos/proxy.c
    chaos/worker.c
  LINKS sherd_cluster_tests)
target_compile_definitions(test_cluster_chaos PRIVATE
  SHERD_SERVER="$<TARGET_FILE:sherd_server>" CHECK_HISTORY="$<TARGET_FILE:check_history>"
  $<$<BOOL:${SHERD_TEST_HOOKS}>:SHERD_TEST_HOOKS>)
add_dependencies(test_cluster_chaos check_history)
sherd_add_script(cluster chaos_end SERIAL TIMEOUT 180)
# run.sh runs the tidy tests of the release build too: it must have no hooks.
add_test(NAME lint.hooks
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint/hooks.sh $<TARGET_FILE:sherd>
    $<IF:$<BOOL:${SHERD_TEST_HOOKS}>,YES,NO>)
set_tests_properties(lint.hooks PROPERTIES LABELS lint)
# Hidden, or optimized away, server/getpid.c would only be missed in a benchmark.
add_test(NAME lint.getpid COMMAND sherd_server --version)
set_tests_properties(lint.getpid PROPERTIES
  LABELS lint ENVIRONMENT "LD_BIND_NOW=1;LD_DEBUG=bindings"
  PASS_REGULAR_EXPRESSION "libzmq[^\n]* to [^\n]*sherd-server[^\n]*`getpid'")
add_test(NAME cluster.chaos.lmdb COMMAND test_cluster_chaos --minutes 1 --seed 1 --store lmdb)
set_tests_properties(cluster.chaos.lmdb PROPERTIES
  LABELS cluster TIMEOUT 900 SKIP_RETURN_CODE 77) # beside the one before
# Label `release`: run.sh runs it in the release build too. Under a sanitizer memory says nothing.
sherd_add_test(cluster memory SERIAL TIMEOUT 180 ARGS --small LONG LINKS sherd_cluster_tests
  LABELS release)
if(NOT SHERD_SANITIZE)
  sherd_add_script(cluster held SERIAL TIMEOUT 300 LABELS release)
  sherd_add_script(cluster installed LABELS release)
  add_dependencies(release_tests sherd_static)
  sherd_add_script(cluster limits TIMEOUT 120 LABELS release)
  sherd_add_script(cluster resident SERIAL TIMEOUT 300 LABELS release)
endif()

# fuzz: the parsers, and what stands behind them.
add_subdirectory(fuzz)
# allocations: every allocation of sherd's own code fails once. lint.wrapped shows that none is missed.
file(STRINGS allocations/wrapped.txt wrapped)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS allocations/wrapped.txt)
list(TRANSFORM wrapped PREPEND -Wl,--wrap= OUTPUT_VARIABLE wrap_options)
add_executable(test_allocations
  allocations/test_allocations.c allocations/life.c allocations/life_cache.c
  allocations/life_large.c
  allocations/life_model.c allocations/life_store.c allocations/life_transaction.c allocations/life_watch.c
  allocations/sites.c support/alloc_fault.c support/nodes.c)
target_include_directories(test_allocations PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(test_allocations PRIVATE
  sherd_flags sherd_server_core PkgConfig::JANSSON PkgConfig::BSD ${wrap_options})
add_test(NAME cluster.allocations COMMAND test_allocations)
add_test(NAME cluster.allocations.full CONFIGURATIONS long COMMAND test_allocations --full)
set_tests_properties(cluster.allocations PROPERTIES LABELS cluster TIMEOUT 600)
sherd_waits(cluster.allocations cluster)
set_tests_properties(cluster.allocations.full PROPERTIES LABELS cluster TIMEOUT 3600 RUN_SERIAL ON)
add_test(NAME lint.wrapped
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint/wrapped.sh ${CMAKE_CURRENT_SOURCE_DIR}/allocations/wrapped.txt
    $<TARGET_OBJECTS:sherd_ecc> $<TARGET_OBJECTS:sherd_coord> $<TARGET_OBJECTS:sherd_client_objects>
    $<TARGET_FILE:sherd_server_core>
  COMMAND_EXPAND_LISTS)
set_tests_properties(lint.wrapped PROPERTIES LABELS lint)
# ... and those of the command line, which says so and ends with 6.
list(APPEND wrap_options -Wl,--wrap=asprintf,--wrap=getline,--wrap=open_memstream)
add_executable(test_cli_memory
  $<TARGET_OBJECTS:sherd_cli> allocations/cli_fault.c support/alloc_fault.c)
target_include_directories(test_cli_memory PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(test_cli_memory PRIVATE sherd_flags sherd PkgConfig::ZMQ PkgConfig::BSD
  PkgConfig::CONFUSE PkgConfig::JANSSON PkgConfig::MD Threads::Threads ${wrap_options})
sherd_add_script(cluster cli_memory SERIAL TIMEOUT 300 LONG)

file(GLOB groups CONFIGURE_DEPENDS *.cmake)
foreach(group IN LISTS groups)
  include(${group})
endforeach()
