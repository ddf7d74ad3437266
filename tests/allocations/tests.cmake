# allocations: every allocation of sherd's own code fails once, except those of exempt.txt.
# lint.wrapped shows that no allocating function is missed.
file(STRINGS allocations/wrapped.txt wrapped)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS allocations/wrapped.txt)
list(TRANSFORM wrapped PREPEND -Wl,--wrap= OUTPUT_VARIABLE wrap_options)
add_executable(test_allocations
  allocations/test_allocations.c allocations/life.c allocations/life_cache.c
  allocations/life_copies.c allocations/life_large.c allocations/life_parts.c allocations/life_users.c
  allocations/life_model.c allocations/life_store.c allocations/life_transaction.c allocations/life_watch.c
  allocations/sites.c allocations/text_fault.c support/alloc_fault.c support/nodes.c)
target_include_directories(test_allocations PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(test_allocations PRIVATE
  EXEMPT_PATH="${CMAKE_CURRENT_LIST_DIR}/exempt.txt")
target_link_libraries(test_allocations PRIVATE
  sherd_flags sherd_server_core PkgConfig::JANSSON PkgConfig::BSD ${wrap_options})
target_link_options(test_allocations PRIVATE -pie) # sites.c takes offsets for addresses
sherd_add_command(cluster.allocations LONG BUSY SECONDS 38 TIMEOUT 600 COMMAND test_allocations)
sherd_add_script(lint wrapped ARGS tests/allocations/wrapped.txt
  $<TARGET_OBJECTS:sherd_ecc> $<TARGET_OBJECTS:sherd_coord> $<TARGET_OBJECTS:sherd_client_objects>
  $<TARGET_FILE:sherd_server_core>)
# ... and those of the command line, which says so and ends with 6.
add_executable(test_cli_memory
  $<TARGET_OBJECTS:sherd_cli> allocations/cli_fault.c allocations/text_fault.c support/alloc_fault.c)
target_include_directories(test_cli_memory PRIVATE ${PROJECT_SOURCE_DIR})
get_target_property(cli_libraries sherd_cli LINK_LIBRARIES)
target_link_libraries(test_cli_memory PRIVATE ${cli_libraries} ${wrap_options})
