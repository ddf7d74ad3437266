# The command line: `sherd`. It uses the public library, and the configuration's reader.
add_executable(sherd_cli
  ../conf.c ../conf_values.c # not part of the library's interface
  bar.c
  cluster.c
  cluster_list.c
  files.c
  health.c
  import.c
  json.c
  large.c
  layout.c
  local.c
  losses.c
  main.c
  ns.c
  options.c
  place.c
  pump.c
  reads.c
  recover.c
  registry.c
  report.c
  scan.c
  session.c
  spool.c
  status.c
  txn.c
  txn_file.c
  undecided.c
  watch.c
  writes.c)
set_target_properties(sherd_cli PROPERTIES OUTPUT_NAME sherd)
target_include_directories(sherd_cli PRIVATE ${PROJECT_SOURCE_DIR}) # "client/cli/cli.h"
target_compile_definitions(sherd_cli PRIVATE SHERD_VERSION_TEXT="${PROJECT_VERSION}")
target_link_libraries(sherd_cli PRIVATE
  sherd_flags sherd PkgConfig::BSD PkgConfig::CONFUSE PkgConfig::JANSSON PkgConfig::MD
  Threads::Threads)
install(TARGETS sherd_cli RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
