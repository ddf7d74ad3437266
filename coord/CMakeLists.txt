# The protocol as pure state machines: no socket, clock, thread or allocation. It links nothing, and
# the test tidy.pure keeps it so.
# OBJECT, not STATIC: libsherd must contain all of it, also what only its users call.
add_library(sherd_coord OBJECT
  assert.c
  audit.c
  ballot.c
  choose.c
  chunk.c
  cluster_time.c
  decision.c
  feed.c
  finisher.c
  map.c
  map_codec.c
  membership.c
  met.c
  namespace.c
  namespaces.c
  newcomer.c
  operation.c
  operation_common.c
  operation_finish.c
  operation_read.c
  operation_request.c
  operation_transaction.c
  operation_write.c
  outcome.c
  participant.c
  partition.c
  placement.c
  reader.c
  rebuild.c
  retained.c
  seal.c
  succession.c
  takeover.c
  transaction.c
  wire.c
  wire_page.c
  writer.c)
target_include_directories(sherd_coord PUBLIC
  ${PROJECT_SOURCE_DIR}                # "coord/writer.h"
  ${CMAKE_CURRENT_SOURCE_DIR}/include) # <sherd/base.h>
# xxHash is used as a header alone (XXH_INLINE_ALL): its include folder, not its library.
target_include_directories(sherd_coord SYSTEM PRIVATE
  $<TARGET_PROPERTY:PkgConfig::XXHASH,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(sherd_coord PRIVATE sherd_flags)
# Without optimization gcc keeps the header's unused functions, and with them malloc.
set_source_files_properties(map_codec.c PROPERTIES
  COMPILE_OPTIONS $<$<OR:$<CONFIG:>,$<CONFIG:Debug>>:-O1>)
