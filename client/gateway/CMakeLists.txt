# sherd-gateway. It reaches the cluster only through the public library.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c ../broker/*.c ../daemon/*.c ../metrics/*.c ../report/*.c
  ../../coord/ledger/*.c)
list(FILTER sources EXCLUDE REGEX "/main\\.c$")
add_library(sherd_gateway_core STATIC ${sources} # also for tests
  ../base/clock.c ../base/conf.c ../base/conf_values.c ../base/origin_url.c
  ../base/conf_settings.c ../../coord/map/settings.c ../base/log.c ../base/refusals.c)
target_include_directories(sherd_gateway_core PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(sherd_gateway_core PRIVATE SHERD_VERSION_TEXT="${PROJECT_VERSION}")
target_link_libraries(sherd_gateway_core
  PUBLIC sherd PkgConfig::BSD PkgConfig::JANSSON PkgConfig::LUA PkgConfig::MD PkgConfig::MHD
    PkgConfig::CJOSE PkgConfig::CONFUSE PkgConfig::CURL PkgConfig::GNUTLS
    PkgConfig::CRYPTO PkgConfig::EXPAT PkgConfig::ISAL PkgConfig::SODIUM PkgConfig::SYSTEMD
    PkgConfig::MOSQUITTO PkgConfig::SQLITE Threads::Threads m
  PRIVATE sherd_flags)

add_executable(sherd_gateway main.c)
set_target_properties(sherd_gateway PROPERTIES OUTPUT_NAME sherd-gateway)
target_link_libraries(sherd_gateway PRIVATE sherd_flags sherd_gateway_core)
install(TARGETS sherd_gateway COMPONENT gateway)
include(dashboard/files.cmake)
