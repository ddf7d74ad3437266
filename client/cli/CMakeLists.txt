# The command line: `sherd`. It uses the public library, the roster, and the reader of the configuration.
sherd_sources(sources . access accounts data admin archive control local discover search setup ../broker ../report
  ../report/ledger ../../coord/ledger)
add_executable(sherd_cli ${sources}
  ../access/credential.c
  ../access/roster.c ../base/conf.c ../base/conf_values.c
  ../base/origin_url.c
  ../base/conf_settings.c ../../coord/map/settings.c) # not part of the library's interface
set_target_properties(sherd_cli PROPERTIES OUTPUT_NAME sherd)
target_include_directories(sherd_cli PRIVATE ${PROJECT_SOURCE_DIR}) # "client/cli/cli.h"
target_include_directories(sherd_cli SYSTEM PRIVATE ${CURL_INCLUDE_DIRS}) # see search/web.h
target_include_directories(sherd_cli SYSTEM PRIVATE ${MOSQUITTO_INCLUDE_DIRS}) # see broker/broker.h
target_include_directories(sherd_cli SYSTEM PRIVATE ${GNUTLS_INCLUDE_DIRS}) # see access/certificates.c
target_compile_definitions(sherd_cli PRIVATE SHERD_VERSION_TEXT="${PROJECT_VERSION}")
target_link_libraries(sherd_cli PRIVATE
  sherd_flags sherd sherd_ecc PkgConfig::BSD PkgConfig::CONFUSE PkgConfig::JANSSON
  PkgConfig::MD PkgConfig::SODIUM PkgConfig::ZMQ Threads::Threads)
install(TARGETS sherd_cli COMPONENT cli)
