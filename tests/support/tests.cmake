# What several tests share.
sherd_add_support(sherd_fake_cluster support/fake_cluster.c support/client_fixture.c
  LINKS sherd_client_core PkgConfig::CMOCKA)
# For the background thread's parts: an engine without a network.
sherd_add_support(sherd_fake_map support/fake_map.c LINKS sherd_server_core PkgConfig::CMOCKA)
sherd_add_support(sherd_fake_engine support/fake_engine.c support/fake_map.c
  ${PROJECT_SOURCE_DIR}/client/base/clock.c ${PROJECT_SOURCE_DIR}/client/base/log.c
  LINKS sherd_server_core PkgConfig::CMOCKA)
sherd_add_support(sherd_store_model unit/server/store/store_model.c LINKS sherd_server_core PkgConfig::CMOCKA)

# These libraries are preloaded into other processes, so they have no sanitizer of their own.
add_library(io_fault MODULE support/io_fault.c)
target_compile_definitions(io_fault PRIVATE _GNU_SOURCE)
target_include_directories(io_fault PRIVATE
  ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/coord/include)
target_link_libraries(io_fault PRIVATE ${CMAKE_DL_LIBS})

add_library(uncertain MODULE support/uncertain.c)
target_compile_definitions(uncertain PRIVATE _GNU_SOURCE)
target_include_directories(uncertain PRIVATE $<TARGET_PROPERTY:sherd,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(uncertain PRIVATE ${CMAKE_DL_LIBS})
