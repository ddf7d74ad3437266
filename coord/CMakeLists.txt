# The protocol as pure state machines: no socket, clock, thread or allocation. It links nothing, and
# the test lint.pure keeps it so.
# OBJECT, not STATIC: libsherd must contain all of it, also what only its users call.
sherd_sources(sources base map wire replica operation operation/large balance ledger membership)
add_library(sherd_coord OBJECT ${sources})
target_include_directories(sherd_coord PUBLIC
  ${PROJECT_SOURCE_DIR}                # "coord/operation/writer.h"
  ${CMAKE_CURRENT_SOURCE_DIR}/include) # <sherd/base.h>
# xxHash is used as a header alone (XXH_INLINE_ALL): its include folder, not its library.
target_include_directories(sherd_coord SYSTEM PRIVATE
  $<TARGET_PROPERTY:PkgConfig::XXHASH,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(sherd_coord PRIVATE sherd_flags)
# Without optimization gcc keeps the header's unused functions, and with them malloc.
set_source_files_properties(base/client_id.c membership/map_codec.c PROPERTIES
  COMPILE_OPTIONS $<$<OR:$<CONFIG:>,$<CONFIG:Debug>>:-O1>)
