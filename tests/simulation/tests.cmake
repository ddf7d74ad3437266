# Whole clusters on virtual time. These tests run a few schedules of each kind in every build;
# simulation/run.sh runs many more.
sherd_sources(simulation_sources simulation simulation/actors simulation/faults simulation/scenarios)
add_executable(test_simulation ${simulation_sources}
  ${PROJECT_SOURCE_DIR}/client/value/compute.c ${PROJECT_SOURCE_DIR}/client/base/log.c
  ${PROJECT_SOURCE_DIR}/client/value/attributes.c ${PROJECT_SOURCE_DIR}/client/value/value.c
  ${PROJECT_SOURCE_DIR}/server/recovery/jobs.c
  ${PROJECT_SOURCE_DIR}/server/recovery/large/disposal.c
  ${PROJECT_SOURCE_DIR}/server/recovery/large/leftovers.c
  ${PROJECT_SOURCE_DIR}/server/recovery/large/reclaim.c
  ${PROJECT_SOURCE_DIR}/server/service/sessions.c)
target_include_directories(test_simulation PRIVATE
  ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/client/include)
target_link_libraries(test_simulation PRIVATE
  sherd_flags sherd_coord sherd_ecc sherd_history_tests PkgConfig::BSD)
add_dependencies(release_tests test_simulation sherd_cli sherd_server sherd_bench)

function(sherd_add_simulation name)
  sherd_add_command(sim.${name} BUSY TIMEOUT 400 COMMAND test_simulation ${ARGN})
  if(SHERD_SANITIZE)
    set_property(TEST sim.${name} APPEND PROPERTY ENVIRONMENT SHERD_SIMULATION_PERCENT=10)
  endif()
endfunction()
foreach(code IN ITEMS 1+2 1+3 2+1 2+2 3+2 4+2 3+4 8+3)
  sherd_add_simulation(${code} --code ${code} --runs 2000)
endforeach()
sherd_add_simulation(takeover --code 1+2 --takeover --runs 1000)
sherd_add_simulation(moves --code 2+1 --moves --runs 300)
sherd_add_simulation(moves.takeover --code 1+2 --moves --takeover --runs 200)
sherd_add_simulation(rack --code 4+2 --rack --runs 500)
sherd_add_simulation(reboots --code 1+1 --reboots --runs 500)
sherd_add_simulation(straddle --code 1+2 --straddle --runs 1000)
sherd_add_simulation(expiry --code 2+1 --expiry --runs 500)
sherd_add_simulation(cache --code 2+1 --cache --runs 500)
sherd_add_simulation(namespaces --code 2+1 --namespaces --runs 300)
sherd_add_simulation(uploads --code 2+1 --uploads --runs 300)
sherd_add_simulation(rights --code 1+2 --rights --runs 500)
sherd_add_simulation(rights.4+2 --code 4+2 --rights --runs 300)
sherd_add_command(sim.repeatable COMMAND tests/simulation/repeatable.sh)
foreach(code IN ITEMS 4+2 8+3 2+1 1+2 1+1)
  sherd_add_simulation(host.${code} --code ${code} --host --runs 1000)
endforeach()
