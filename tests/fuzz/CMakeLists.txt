# Fuzz targets. In the preset `fuzz` each is linked with libFuzzer (tests/fuzz/run.sh runs them); in
# every other it has replay.c's main and is a test: over its corpus, and inputs made from that.
#
# sherd_add_fuzz(wire SOURCES records.c LINKS sherd_coord): fuzz_wire.c, corpus/wire, fuzz.wire
#   CORPUS  more files or folders to begin from, from the root     RUNS  made inputs of the test
#   FOLDER  the subfolder that has its source
add_custom_target(fuzz_targets)
sherd_add_support(sherd_replay replay.c LINKS sherd_coord)
function(sherd_add_fuzz name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "RUNS;FOLDER" "SOURCES;LINKS;CORPUS")
  if(NOT arg_RUNS)
    set(arg_RUNS 5000)
  endif()
  add_executable(fuzz_${name} ./${arg_FOLDER}/fuzz_${name}.c ${arg_SOURCES})
  target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(fuzz_${name} PRIVATE sherd_flags ${arg_LINKS})
  add_dependencies(fuzz_targets fuzz_${name})
  if(SHERD_SANITIZE MATCHES "fuzzer")
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    return()
  endif()
  target_link_libraries(fuzz_${name} PRIVATE sherd_replay)
  add_test(NAME fuzz.${name}
    COMMAND fuzz_${name} --runs ${arg_RUNS} tests/fuzz/corpus/${name} ${arg_CORPUS}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 300)
endfunction()

sherd_add_fuzz(wire SOURCES records.c LINKS sherd_coord)
sherd_add_fuzz(credential RUNS 2000 LINKS sherd_client_core PkgConfig::SODIUM)
sherd_add_fuzz(archive RUNS 1000 LINKS sherd_client_core)
sherd_add_fuzz(ledger RUNS 1000 LINKS sherd_coord)
sherd_add_fuzz(map LINKS sherd_coord)
sherd_add_fuzz(mirror LINKS sherd_coord)
sherd_add_fuzz(ordered LINKS sherd_coord)
sherd_add_fuzz(raft LINKS sherd_coord)
sherd_add_fuzz(report LINKS sherd_coord)
sherd_add_fuzz(roster LINKS sherd_client_core)
sherd_add_fuzz(keeper LINKS sherd_coord
  SOURCES ${PROJECT_SOURCE_DIR}/server/common/directory.c ${PROJECT_SOURCE_DIR}/server/lease/keeper_file.c
    ${PROJECT_SOURCE_DIR}/server/common/whole_file.c)
set(server ${PROJECT_SOURCE_DIR}/server)
sherd_sources(disk_sources ${server}/store/disk ${server}/store/disk/upkeep ${server}/store/disk/upgrade)
sherd_add_fuzz(store RUNS 300
  SOURCES ${disk_sources} ${server}/common/directory.c
  LINKS sherd_client_core sherd_coord sherd_ecc PkgConfig::ROCKSDB PkgConfig::LZ4 PkgConfig::ZMQ PkgConfig::BSD)
sherd_add_fuzz(conf SOURCES ${PROJECT_SOURCE_DIR}/client/base/conf.c ${PROJECT_SOURCE_DIR}/client/base/conf_values.c
  ${PROJECT_SOURCE_DIR}/client/base/conf_settings.c
  LINKS sherd_coord PkgConfig::CONFUSE Threads::Threads
  CORPUS conf/sherd.conf conf/local-6.conf)

# The command line and the configuration as they ship, but for the world around them: calls of the
# system that world_names.h names end in cli_world.c, or in fuzz_conf.c; the library is cli_cluster.c.
set(cli ${PROJECT_SOURCE_DIR}/client/cli)
sherd_sources(cli_sources ${cli} ${cli}/access ${cli}/data ${cli}/admin ${cli}/local
  ${cli}/accounts ${cli}/archive ${cli}/control ${cli}/search ${cli}/setup ${PROJECT_SOURCE_DIR}/client/report
  ${PROJECT_SOURCE_DIR}/client/report/ledger)
list(APPEND cli_sources
  ${cli}/discover/discover.c ${PROJECT_SOURCE_DIR}/client/broker/broker.c
  ${PROJECT_SOURCE_DIR}/client/access/credential.c ${PROJECT_SOURCE_DIR}/client/base/origin_url.c
  ${PROJECT_SOURCE_DIR}/client/base/conf.c ${PROJECT_SOURCE_DIR}/client/base/conf_values.c
  ${PROJECT_SOURCE_DIR}/client/base/conf_settings.c)
set_source_files_properties(${cli_sources} PROPERTIES
  COMPILE_OPTIONS "-include;${CMAKE_CURRENT_SOURCE_DIR}/world_names.h")
if(NOT SHERD_SANITIZE MATCHES "fuzzer") # A replay takes less time than optimizing would.
  set_property(SOURCE ${cli_sources} APPEND PROPERTY COMPILE_OPTIONS -O0)
endif()
sherd_add_fuzz(cli RUNS 1000
  SOURCES cli_cluster.c cli_world.c ${cli_sources} ${PROJECT_SOURCE_DIR}/client/api/version.c
    ${PROJECT_SOURCE_DIR}/client/api/control/where.c
    ${PROJECT_SOURCE_DIR}/client/value/attributes.c
    ${PROJECT_SOURCE_DIR}/client/access/roster.c ${PROJECT_SOURCE_DIR}/client/access/user.c
  LINKS sherd_coord sherd_ecc PkgConfig::BSD PkgConfig::CONFUSE PkgConfig::CZMQ PkgConfig::JANSSON
    PkgConfig::GNUTLS PkgConfig::MD PkgConfig::SODIUM PkgConfig::ZMQ Threads::Threads)
target_include_directories(fuzz_cli PRIVATE ${PROJECT_SOURCE_DIR}/client/include)
target_compile_definitions(fuzz_cli PRIVATE SHERD_VERSION_TEXT="${PROJECT_VERSION}")
set_property(SOURCE ${cli}/main.c APPEND PROPERTY
  COMPILE_OPTIONS -Dmain=sherd_cli_main -Wno-missing-prototypes)

sherd_add_fuzz(handshakes SOURCES ${server}/access/handshakes.c LINKS sherd_client_core)
sherd_add_fuzz(history LINKS sherd_coord sherd_history_tests)

# Every gateway/fuzz_gateway_NAME.c is a target on the gateway's code, with corpus/gateway_NAME.
file(GLOB gateway_targets CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/gateway
  gateway/fuzz_gateway_*.c)
list(TRANSFORM gateway_targets REPLACE "^fuzz_(.*)\\.c$" "\\1")
foreach(name IN LISTS gateway_targets)
  sherd_add_fuzz(${name} FOLDER gateway LINKS sherd_gateway_core sherd_coord)
endforeach()

# Writes the corpora: `fuzz_corpus tests/fuzz/corpus`, when a format has changed.
add_executable(fuzz_corpus corpus.c corpus_store.c corpus_texts.c ../support/wire_messages.c
  ${server}/store/disk/record.c ${server}/store/disk/item.c)
target_include_directories(fuzz_corpus PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(fuzz_corpus PRIVATE sherd_flags sherd_coord sherd_ecc PkgConfig::LZ4 PkgConfig::CMOCKA)
