# The Debian packages, one for each component of the installation. build.sh builds them.
option(SHERD_PACKAGES "lay out the installation for Debian packages, with files in /etc" OFF)
if(NOT SHERD_PACKAGES)
  return()
endif()
if(NOT CMAKE_INSTALL_PREFIX STREQUAL /usr OR NOT CMAKE_SKIP_INSTALL_RPATH)
  message(FATAL_ERROR "SHERD_PACKAGES is for conf/packaging/build.sh, which sets what it needs")
endif()

set(CPACK_PACKAGE_CONTACT "The sherd project <maintainers@sherd.invalid>"
  CACHE STRING "the maintainer of the packages")
set(SHERD_PACKAGE_SUFFIX "" CACHE STRING "follows the version of the packages, such as +local1")
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION}${SHERD_PACKAGE_SUFFIX})
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
set(systemd ${PROJECT_SOURCE_DIR}/conf/systemd)

# sherd_package(COMPONENT PACKAGE SECTION DESCRIPTION): the first line of DESCRIPTION is its summary.
function(sherd_package component package section description)
  string(TOUPPER ${component} id)
  set(CPACK_COMPONENTS_ALL ${CPACK_COMPONENTS_ALL} ${component} PARENT_SCOPE)
  set(CPACK_DEBIAN_${id}_PACKAGE_NAME ${package} PARENT_SCOPE)
  set(CPACK_DEBIAN_${id}_PACKAGE_SECTION ${section} PARENT_SCOPE)
  set(CPACK_DEBIAN_${id}_DESCRIPTION "${description}" PARENT_SCOPE)
  install(FILES debian/copyright ${CMAKE_CURRENT_BINARY_DIR}/changelog
    DESTINATION share/doc/${package} COMPONENT ${component})
endfunction()

function(sherd_unit component name)
  file(READ ${systemd}/common.conf common_settings)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${systemd}/common.conf)
  configure_file(${systemd}/${name}.service.in ${name}.service @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${name}.service
    DESTINATION /lib/systemd/system COMPONENT ${component})
endfunction()

# sherd_service(COMPONENT USER [UNIT...]): adds the unit, its user, its environment file and the
# scripts, and any other units.
function(sherd_service component user)
  set(package sherd-${component})
  set(out ${CMAKE_CURRENT_BINARY_DIR}/${component})
  foreach(unit ${package} ${ARGN})
    sherd_unit(${component} ${unit})
    string(APPEND units " ${unit}.service")
  endforeach()
  install(FILES ${systemd}/${package}.sysusers
    DESTINATION lib/sysusers.d RENAME ${package}.conf COMPONENT ${component})
  install(FILES ${systemd}/${package}.default
    DESTINATION /etc/default RENAME ${package} COMPONENT ${component})

  file(WRITE ${out}/conffiles "/etc/default/${package}\n")
  set(control ${out}/conffiles)
  foreach(script postinst prerm postrm)
    configure_file(debian/${script}.in ${out}/${script} @ONLY)
    list(APPEND control ${out}/${script})
  endforeach()
  string(TOUPPER ${component} id)
  set(CPACK_DEBIAN_${id}_PACKAGE_CONTROL_EXTRA ${control} PARENT_SCOPE)
endfunction()

configure_file(debian/changelog.in changelog @ONLY)
set(about "sherd is a storage cluster and cache. It cuts each value into shards with an
erasure code, so that the value survives the loss of several servers.")

sherd_package(server sherd-server database "erasure-coded storage cluster and cache - server
${about}\n
This package has the server, and systemd units for it and for an etcd member.")
sherd_package(gateway sherd-gateway database "erasure-coded storage cluster and cache - gateway
${about}\n
This package has the gateway for Redis, memcached and HTTP clients, and its
systemd unit.")
sherd_package(cli sherd database "erasure-coded storage cluster and cache - command line
${about}\n
This package has the command line, the benchmark and the manual.")
sherd_package(library libsherd${PROJECT_VERSION_MAJOR} libs
  "erasure-coded storage cluster and cache - client library
${about}\n
This package has the shared library.")
sherd_package(development libsherd-dev libdevel
  "erasure-coded storage cluster and cache - development files
${about}\n
This package has the headers, the static library, and the files for pkg-config
and CMake.")
sherd_package(node libsherd-node${PROJECT_VERSION_MAJOR} libs
  "erasure-coded storage cluster and cache - embedded node
${about}\n
This package has the shared library that runs a node inside a program.")
sherd_package(nodedev libsherd-node-dev libdevel
  "erasure-coded storage cluster and cache - embedded node, development
${about}\n
This package has the header of libsherd-node, and the files for pkg-config and
CMake.")
sherd_service(server sherd sherd-etcd)
sherd_service(gateway sherd-gateway)

# dpkg-shlibdeps adds the libraries of other projects to these dependencies.
set(library "libsherd${PROJECT_VERSION_MAJOR} (= ${CPACK_PACKAGE_VERSION})")
set(sysusers "systemd | systemd-standalone-sysusers | systemd-sysusers")
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${PROJECT_BINARY_DIR}/client)
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS ${sysusers})
set(CPACK_DEBIAN_SERVER_PACKAGE_RECOMMENDS "etcd-server (>= 3.4)") # for sherd-etcd.service
set(CPACK_DEBIAN_SERVER_PACKAGE_SUGGESTS sherd)
set(CPACK_DEBIAN_GATEWAY_PACKAGE_DEPENDS "${library}, ${sysusers}")
set(CPACK_DEBIAN_GATEWAY_PACKAGE_RECOMMENDS ca-certificates) # to fetch the keys of tokens
set(CPACK_DEBIAN_CLI_PACKAGE_DEPENDS "${library}, libcurl4, libgnutls30, libmosquitto1") # loaded at run time
set(CPACK_DEBIAN_CLI_PACKAGE_RECOMMENDS "sherd-server, sherd-gateway") # for `sherd cluster up`
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "${library}, libc6-dev | libc-dev")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_RECOMMENDS # for static linking
  "libbsd-dev, libconfuse-dev, libisal-dev, liblz4-dev, libsodium-dev, libzmq3-dev")
set(CPACK_DEBIAN_NODEDEV_PACKAGE_DEPENDS "libsherd-dev (= ${CPACK_PACKAGE_VERSION}), \
libsherd-node${PROJECT_VERSION_MAJOR} (= ${CPACK_PACKAGE_VERSION})")

# Before version 1, only a patch release keeps the library's interface.
math(EXPR next_minor "${PROJECT_VERSION_MINOR} + 1")
function(sherd_shared_library id shared)
  configure_file(debian/shlibs.in ${shared}/shlibs @ONLY)
  set(CPACK_DEBIAN_${id}_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_BINARY_DIR}/${shared}/shlibs
    PARENT_SCOPE)
endfunction()
sherd_shared_library(LIBRARY libsherd)
sherd_shared_library(NODE libsherd-node)

set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SOURCE sherd)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "") # each package has its own
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/finish.cmake)
include(CPack)
