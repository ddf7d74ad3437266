# Each folder registers its tests in a tests.cmake, with the functions of functions.cmake. Those files
# are included here, so their paths are relative to this folder and their programs are built in it.
include(functions.cmake)

file(GLOB_RECURSE registries CONFIGURE_DEPENDS tests.cmake)
foreach(registry IN LISTS registries)
  include(${registry})
endforeach()

add_subdirectory(fuzz)
