# The codec: values to shards and back. It knows no key and no network.
# OBJECT, not STATIC: libsherd must contain all of it, also when it is a static library itself.
add_library(sherd_ecc OBJECT
  checksum.c
  ecc.c
  plan.c
  split.c)
set_target_properties(sherd_ecc PROPERTIES POSITION_INDEPENDENT_CODE ON) # ends up in libsherd.so
target_include_directories(sherd_ecc PUBLIC
  ${PROJECT_SOURCE_DIR}                # "ecc/plan.h"
  ${CMAKE_CURRENT_SOURCE_DIR}/include) # <sherd/ecc.h>
target_include_directories(sherd_ecc SYSTEM PRIVATE
  ${XXHASH_INCLUDE_DIRS}) # inlined from its header: nothing of it to link
target_link_libraries(sherd_ecc PRIVATE sherd_flags PkgConfig::ISAL PkgConfig::SODIUM)
if(SHERD_SANITIZE)
  target_compile_definitions(sherd_ecc PRIVATE SHERD_SANITIZED) # for sanitizer.h
endif()
# XXH3 once more, for processors that have AVX2: which one runs is decided when it is called.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  target_sources(sherd_ecc PRIVATE checksum_wide.c)
  target_compile_definitions(sherd_ecc PRIVATE SHERD_CHECKSUM_WIDE)
  set_source_files_properties(checksum_wide.c PROPERTIES COMPILE_OPTIONS -mavx2)
endif()
