# libsherd-node: a node for other programs. It links the server's objects as they are compiled.
include(CMakePackageConfigHelpers)

set(map ${CMAKE_CURRENT_SOURCE_DIR}/sherd-node.map)
add_library(sherd_node SHARED configure.c embedded.c notify.c)
add_library(sherd::node ALIAS sherd_node)
set_target_properties(sherd_node PROPERTIES OUTPUT_NAME sherd-node EXPORT_NAME node
  VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR} LINK_DEPENDS ${map})
target_compile_definitions(sherd_node PRIVATE SHERD_VERSION="${PROJECT_VERSION}")
target_include_directories(sherd_node PUBLIC
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/coord/include>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_libraries(sherd_node PRIVATE sherd_flags sherd_server_core)
target_link_options(sherd_node PRIVATE -Wl,--version-script=${map}
  -Wl,-z,nodelete) # a thread that looks up a name may outlive the node
if(NOT SHERD_SANITIZE) # their runtime is in the executable
  target_link_options(sherd_node PRIVATE -Wl,-z,defs)
endif()

set(package ${CMAKE_INSTALL_LIBDIR}/cmake/sherd-node)
install(TARGETS sherd_node EXPORT sherd-node LIBRARY COMPONENT node NAMELINK_COMPONENT nodedev)
install(DIRECTORY include/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT nodedev)
install(EXPORT sherd-node NAMESPACE sherd:: FILE sherd-nodeConfig.cmake DESTINATION ${package}
  COMPONENT nodedev)
write_basic_package_version_file(sherd-nodeConfigVersion.cmake COMPATIBILITY SameMinorVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/sherd-nodeConfigVersion.cmake DESTINATION ${package}
  COMPONENT nodedev)
file(RELATIVE_PATH include_from_pc
  ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(sherd-node.pc.in sherd-node.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/sherd-node.pc
  DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT nodedev)
