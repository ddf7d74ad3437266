# Each folder registers its tests in a tests.cmake, with the functions of functions.cmake. Those files
# are included here, so their paths are relative to this folder and their programs are built in it.
include(functions.cmake)

file(GLOB_RECURSE registries CONFIGURE_DEPENDS tests.cmake)
foreach(registry IN LISTS registries)
  include(${registry})
endforeach()

# These close clients while large shards are on their way. lsan.supp gives the reason.
set_property(TEST cluster.large unit.large unit.large_async cluster.server_metrics cluster.backup
  cluster.export cluster.s3_clients APPEND PROPERTY ENVIRONMENT
  LSAN_OPTIONS=print_suppressions=0:suppressions=${CMAKE_CURRENT_SOURCE_DIR}/lsan.supp)

add_subdirectory(fuzz)
