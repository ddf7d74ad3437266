# sherd-bench: a user of the public headers alone, and of the codec.
if(NOT TARGET sherd) # the library's folder has not been added
  return()
endif()
add_executable(sherd_bench
  ../client/conf_values.c # sizes, durations and codes are spelt as everywhere else
  ceiling.c
  choose.c
  chores.c
  cluster.c
  codec.c
  compare.c
  delay.c
  dialect.c
  echo.c
  faults.c
  goals.c
  held.c
  histogram.c
  host.c
  java_properties.c
  lab.c
  loopback.c
  main.c
  node.c
  options.c
  page.c
  plan.c
  program.c
  progress.c
  properties.c
  rebuild.c
  report.c
  rival.c
  run.c
  suite.c
  tally.c
  update.c
  values.c
  worker.c
  workers.c
  workload.c
  zipf.c)
# What it needs to talk to etcd. conf/install-deps.sh --compare installs it.
pkg_check_modules(NGHTTP2 IMPORTED_TARGET libnghttp2)
if(NGHTTP2_FOUND)
  target_sources(sherd_bench PRIVATE etcd.c)
  target_link_libraries(sherd_bench PRIVATE PkgConfig::NGHTTP2)
else()
  target_sources(sherd_bench PRIVATE etcd_absent.c)
endif()
set_target_properties(sherd_bench PROPERTIES OUTPUT_NAME sherd-bench)
target_include_directories(sherd_bench PRIVATE ${PROJECT_SOURCE_DIR}) # "bench/histogram.h"
target_link_libraries(sherd_bench PRIVATE sherd_flags sherd sherd_ecc
  PkgConfig::ISAL PkgConfig::ZMQ PkgConfig::JANSSON PkgConfig::BSD Threads::Threads m)

# What a durable store does by itself: beside the server, not a user of the public headers.
if(TARGET sherd_server_core)
  add_executable(sherd_bench_store store.c)
  set_target_properties(sherd_bench_store PROPERTIES OUTPUT_NAME sherd-bench-store)
  target_link_libraries(sherd_bench_store PRIVATE sherd_flags sherd_server_core)
endif()
