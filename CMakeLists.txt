cmake_minimum_required(VERSION 4.4)
# The only place with the version.
project(sherd VERSION 0.1.0 DESCRIPTION "erasure-coded storage cluster and cache" LANGUAGES C)

# sherd is written in C23. Its public headers need only C99.
set(least_version_GNU 16)
set(least_version_Clang 22)
if(CMAKE_C_COMPILER_VERSION VERSION_LESS "${least_version_${CMAKE_C_COMPILER_ID}}")
  message(FATAL_ERROR "sherd needs GCC ${least_version_GNU} or Clang ${least_version_Clang}, but "
    "${CMAKE_C_COMPILER} is version ${CMAKE_C_COMPILER_VERSION}. Name another compiler in the "
    "environment variable CC, and run cmake again with --fresh.")
endif()

include(GNUInstallDirs)
option(SHERD_PROGRAMS "build the programs, and not only the library" ${PROJECT_IS_TOP_LEVEL})
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE) # would not be optimized
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "None: no flags but those given" FORCE)
endif()
if(PROJECT_IS_TOP_LEVEL AND SHERD_PROGRAMS)
  include(CTest) # BUILD_TESTING
else()
  set(BUILD_TESTING OFF) # here and below; the other project's stays as it is
endif()

set(SHERD_SANITIZE "" CACHE STRING "for -fsanitize=, such as address,undefined or thread")
option(SHERD_DEBUGGER "with a sanitizer, describe variables as well as lines" OFF)
option(SHERD_WERROR "warnings are errors" ${PROJECT_IS_TOP_LEVEL})
option(SHERD_TEST_HOOKS "let tests end clients and shift clocks (client/base/test_hooks.h)" OFF)
option(SHERD_LTO "with gcc, optimize a release's server and shared library at link time" ON)
if(NOT CMAKE_C_COMPILER_ID STREQUAL GNU OR NOT CMAKE_BUILD_TYPE MATCHES "^Rel" OR SHERD_SANITIZE)
  set(SHERD_LTO OFF)
endif()

# Every library we link, found once. Debian's names of them are in conf/install-deps.sh.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET GLOBAL libisal>=2.30)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET GLOBAL libzmq>=4.3.4)
pkg_check_modules(BSD REQUIRED IMPORTED_TARGET GLOBAL libbsd)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET GLOBAL libxxhash>=0.8)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET GLOBAL libsodium) # SipHash
pkg_check_modules(CONFUSE REQUIRED IMPORTED_TARGET GLOBAL libconfuse>=3.3)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET GLOBAL liblz4>=1.9)
if(SHERD_PROGRAMS)
  pkg_check_modules(CZMQ REQUIRED IMPORTED_TARGET GLOBAL libczmq>=4.2.1)
  pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET GLOBAL jansson>=2.13)
  pkg_check_modules(ROCKSDB REQUIRED IMPORTED_TARGET GLOBAL rocksdb>=7.8)
  pkg_check_modules(LUA REQUIRED IMPORTED_TARGET GLOBAL lua5.1) # what Redis scripts expect
  pkg_check_modules(MHD REQUIRED IMPORTED_TARGET GLOBAL libmicrohttpd>=0.9.75)
  pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET GLOBAL gnutls>=3.7) # as libmicrohttpd uses
  pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET GLOBAL libcrypto) # the hashes of S3
  pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET GLOBAL expat)
  pkg_check_modules(CJOSE REQUIRED IMPORTED_TARGET GLOBAL cjose)
  pkg_check_modules(CURL REQUIRED IMPORTED_TARGET GLOBAL libcurl)
  pkg_check_modules(HIREDIS REQUIRED IMPORTED_TARGET GLOBAL hiredis) # for origins
  # Its -D_FILE_OFFSET_BITS=64 would rename preadv() and others, which tests wrap to inject faults.
  set_property(TARGET PkgConfig::HIREDIS PROPERTY INTERFACE_COMPILE_OPTIONS "")
  pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET GLOBAL sqlite3>=3.40) # full-text search
  pkg_check_modules(MOSQUITTO REQUIRED IMPORTED_TARGET GLOBAL libmosquitto>=2.0)
  pkg_check_modules(MD REQUIRED IMPORTED_TARGET GLOBAL libmd) # SHA-256
  pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET GLOBAL libsystemd) # readiness
endif()
if(BUILD_TESTING)
  pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET GLOBAL cmocka>=1.1.5)
endif()

# How we compile: everything links this, nobody sets global flags.
add_library(sherd_flags INTERFACE)
target_compile_features(sherd_flags INTERFACE c_std_23)
target_compile_definitions(sherd_flags INTERFACE _GNU_SOURCE)
target_compile_options(sherd_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes
  -Wcast-qual -Wvla -Wimplicit-fallthrough -fno-omit-frame-pointer -fvisibility=hidden
  $<$<BOOL:${SHERD_WERROR}>:-Werror>)
if(CMAKE_C_COMPILER_ID STREQUAL Clang) # Our enums are also plain integer constants and flags.
  target_compile_options(sherd_flags INTERFACE -Wno-enum-enum-conversion -Wno-enum-float-conversion)
endif()
if(SHERD_SANITIZE) # not $<BOOL:...>: the value has commas
  target_compile_options(sherd_flags INTERFACE
    -fsanitize=${SHERD_SANITIZE} -fno-sanitize-recover=all
    $<$<CONFIG:Debug>:-O1> # tests take half the time
    $<$<NOT:$<BOOL:${SHERD_DEBUGGER}>>:-g1>) # enough for its reports; compiles a third faster
  target_link_options(sherd_flags INTERFACE -fsanitize=${SHERD_SANITIZE})
endif()
if(SHERD_SANITIZE MATCHES undefined) # gcc's leaves this out
  target_compile_options(sherd_flags INTERFACE -fsanitize=float-cast-overflow)
endif()
if(SHERD_SANITIZE MATCHES thread) # it does not see a memcpy or memset that gcc has inlined
  target_compile_options(sherd_flags INTERFACE -fno-builtin)
endif()

# A request passes many small functions and copies many small structs. Targets with
# the property SHERD_HOT are optimized as a whole; all others link the same objects one by one, which
# is quick, and lets tests wrap functions. The other options hold for all.
if(SHERD_LTO)
  target_compile_options(sherd_flags INTERFACE -flto=auto -ffat-lto-objects -fno-plt
    -fno-tree-loop-distribute-patterns -fno-tree-vectorize # most loops run once or twice
    $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:-mstringop-strategy=libcall>) # no `rep stos`
  target_link_options(sherd_flags INTERFACE
    $<IF:$<BOOL:$<TARGET_PROPERTY:SHERD_HOT>>,-flto=auto,-fno-lto>)
endif()

# Installed programs find libsherd beside them, whatever the prefix.
file(RELATIVE_PATH bin_to_lib ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_LIBDIR})
set(CMAKE_INSTALL_RPATH "$ORIGIN/${bin_to_lib}")
set(CMAKE_POSITION_INDEPENDENT_CODE ON) # the static parts end up in libsherd.so

# sherd_sources(VARIABLE FOLDER...): the C files in these folders, relative to the current one.
function(sherd_sources variable)
  list(TRANSFORM ARGN APPEND /*.c OUTPUT_VARIABLE patterns)
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

set(parts ecc coord client)
if(SHERD_PROGRAMS)
  list(APPEND parts client/cli client/gateway server bench conf/manual conf/packaging)
endif()
if(BUILD_TESTING)
  list(APPEND parts tests)
endif()
foreach(part IN LISTS parts)
  add_subdirectory(${part})
endforeach()
