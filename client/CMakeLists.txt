include(CMakePackageConfigHelpers)

# Everything of the client but its logs, compiled once.
sherd_sources(sources base access net value engine engine/cluster engine/operations engine/raft engine/near
  engine/origin api/origin
  api api/accounts api/buckets api/control api/context api/large api/list api/near api/snapshot
  api/snapshot/restore api/txn api/watch)
list(FILTER sources EXCLUDE REGEX "/base/(log|refusals|test_hooks)\\.c$")
add_library(sherd_client_objects OBJECT ${sources})
target_include_directories(sherd_client_objects PUBLIC
  ${PROJECT_SOURCE_DIR} # "client/engine/engine.h"
  ${CMAKE_CURRENT_SOURCE_DIR}/include
  ${PROJECT_SOURCE_DIR}/coord/include
  ${PROJECT_SOURCE_DIR}/ecc/include)
# Wrong clocks can be played with in builds for developers only.
target_compile_definitions(sherd_client_objects PRIVATE $<$<CONFIG:Debug>:SHERD_DEV>)
# Ways for tests to end a client in the middle of a write, and to make its clock jump.
if(SHERD_TEST_HOOKS)
  target_sources(sherd_client_objects PRIVATE base/test_hooks.c)
  target_compile_definitions(sherd_client_objects PRIVATE SHERD_TEST_HOOKS)
endif()
target_link_libraries(sherd_client_objects PRIVATE
  sherd_flags PkgConfig::ZMQ PkgConfig::BSD PkgConfig::CONFUSE PkgConfig::LZ4 Threads::Threads)

# For the server and for tests, which look inside.
add_library(sherd_client_core STATIC base/log.c base/refusals.c $<TARGET_OBJECTS:sherd_client_objects>)
target_include_directories(sherd_client_core PUBLIC
  ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/include)
target_link_libraries(sherd_client_core
  PUBLIC sherd_coord sherd_ecc PkgConfig::ZMQ PkgConfig::BSD PkgConfig::CONFUSE PkgConfig::LZ4
    Threads::Threads
  PRIVATE sherd_flags)

# What users of the static library link. Not by these libraries' own .pc files: Debian 12's of libzmq
# leads to an archive that does not exist.
set(static_needs isal zmq bsd confuse lz4 sodium pthread)

# The public library, shared and static: what sherd.h and base.h declare, and nothing else.
function(sherd_public_library name type)
  add_library(${name} ${type}
    $<TARGET_OBJECTS:sherd_client_objects> $<TARGET_OBJECTS:sherd_coord>
    $<TARGET_OBJECTS:sherd_ecc>)
  target_include_directories(${name} INTERFACE
    $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/coord/include>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  set_target_properties(${name} PROPERTIES OUTPUT_NAME sherd LINKER_LANGUAGE C)
  target_link_libraries(${name} PRIVATE
    $<BUILD_INTERFACE:sherd_flags> $<BUILD_INTERFACE:PkgConfig::ISAL>
    $<BUILD_INTERFACE:PkgConfig::ZMQ> $<BUILD_INTERFACE:PkgConfig::BSD>
    $<BUILD_INTERFACE:PkgConfig::CONFUSE> $<BUILD_INTERFACE:PkgConfig::LZ4>
    $<BUILD_INTERFACE:PkgConfig::SODIUM> $<BUILD_INTERFACE:Threads::Threads>)
  if(type STREQUAL STATIC)
    foreach(library IN LISTS static_needs)
      target_link_libraries(${name} PRIVATE $<INSTALL_INTERFACE:${library}>)
    endforeach()
  endif()
endfunction()

set(map ${CMAKE_CURRENT_SOURCE_DIR}/sherd.map)
sherd_public_library(sherd SHARED)
target_link_options(sherd PRIVATE -Wl,--version-script=${map} -Wl,--no-undefined-version)
target_link_options(sherd PRIVATE -Wl,-z,nodelete) # a thread of lookup.c may outlive its client
if(NOT SHERD_SANITIZE) # their runtime is in the executable
  target_link_options(sherd PRIVATE -Wl,-z,defs)
endif()
set_target_properties(sherd PROPERTIES SHERD_HOT ON
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR} LINK_DEPENDS ${map})
sherd_public_library(sherd_static STATIC)
if(SHERD_LTO) # another version of gcc would refuse it
  add_custom_command(TARGET sherd_static POST_BUILD VERBATIM
    COMMAND ${CMAKE_OBJCOPY} -R .gnu.lto_* -R .gnu.debuglto_* $<TARGET_FILE:sherd_static>)
endif()
add_library(sherd::sherd ALIAS sherd) # the names users have, inside the tree too
add_library(sherd::sherd_static ALIAS sherd_static)

install(TARGETS sherd sherd_static EXPORT sherdTargets
  LIBRARY COMPONENT library NAMELINK_COMPONENT development ARCHIVE COMPONENT development)
install(DIRECTORY include/ ${PROJECT_SOURCE_DIR}/coord/include/
  DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT development)
install(EXPORT sherdTargets NAMESPACE sherd:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/sherd
  COMPONENT development)
configure_package_config_file(sherdConfig.cmake.in sherdConfig.cmake
  INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/sherd)
write_basic_package_version_file(sherdConfigVersion.cmake COMPATIBILITY SameMinorVersion)
# Relative to sherd.pc, so that all may be moved.
file(RELATIVE_PATH SHERD_PC_PREFIX ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
file(RELATIVE_PATH SHERD_PC_INCLUDEDIR
  ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
list(JOIN static_needs " -l" SHERD_PC_NEEDS)
configure_file(sherd.pc.in sherd.pc @ONLY)
install(FILES
  ${CMAKE_CURRENT_BINARY_DIR}/sherdConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/sherdConfigVersion.cmake
  DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/sherd COMPONENT development)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/sherd.pc
  DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)
