# sherd-bench: a user of the public headers alone, and of the codec and the planner.
sherd_sources(sources . load cluster baseline report s3)
list(FILTER sources EXCLUDE REGEX "/(store|etcd|etcd_absent)\\.c$")
add_executable(sherd_bench ${sources} balance/model.c balance/simulate.c
  ../client/base/conf_values.c) # sizes, durations and codes are spelt as everywhere else
# What it needs to talk to etcd. conf/install-deps.sh --compare installs it.
pkg_check_modules(NGHTTP2 IMPORTED_TARGET libnghttp2)
if(NGHTTP2_FOUND)
  target_sources(sherd_bench PRIVATE baseline/etcd.c)
  target_link_libraries(sherd_bench PRIVATE PkgConfig::NGHTTP2)
else()
  target_sources(sherd_bench PRIVATE baseline/etcd_absent.c)
endif()
set_target_properties(sherd_bench PROPERTIES OUTPUT_NAME sherd-bench)
target_include_directories(sherd_bench PRIVATE ${PROJECT_SOURCE_DIR}) # "bench/report/histogram.h"
target_link_libraries(sherd_bench PRIVATE sherd_flags sherd sherd_coord sherd_ecc
  PkgConfig::CURL PkgConfig::MD PkgConfig::ISAL PkgConfig::ZMQ PkgConfig::JANSSON PkgConfig::BSD Threads::Threads m)
install(TARGETS sherd_bench COMPONENT cli)
# `sherd-bench suite` looks for the script beside itself.
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/performance.py ${CMAKE_CURRENT_BINARY_DIR}/performance.py SYMBOLIC)

# What a durable store does by itself: beside the server, not a user of the public headers.
if(TARGET sherd_server_core)
  add_executable(sherd_bench_store store.c)
  set_target_properties(sherd_bench_store PROPERTIES OUTPUT_NAME sherd-bench-store)
  target_link_libraries(sherd_bench_store PRIVATE sherd_flags sherd_server_core)
endif()

# The placement code by itself.
add_executable(sherd_bench_balance balance/main.c balance/model.c)
set_target_properties(sherd_bench_balance PROPERTIES OUTPUT_NAME sherd-bench-balance)
target_link_libraries(sherd_bench_balance PRIVATE sherd_flags sherd_coord m)

# The library's side of bench/features.
add_executable(sherd_bench_library features/library.c)
set_target_properties(sherd_bench_library PROPERTIES OUTPUT_NAME sherd-bench-library)
target_link_libraries(sherd_bench_library PRIVATE sherd_flags sherd)
