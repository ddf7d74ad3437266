# The shard server's parts, as a library, so that tests can use them one by one; and the server.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c ../client/daemon/*.c ../client/metrics/*.c)
list(FILTER sources EXCLUDE REGEX "/server/(main|accept|getpid|embed/.*)\\.c$")
add_library(sherd_server_core STATIC ${sources})
target_include_directories(sherd_server_core PUBLIC ${PROJECT_SOURCE_DIR}) # "server/store/store.h"
target_link_libraries(sherd_server_core
  PUBLIC sherd_client_core sherd_coord sherd_ecc PkgConfig::CZMQ PkgConfig::ZMQ PkgConfig::JANSSON
    PkgConfig::MHD PkgConfig::SYSTEMD PkgConfig::BSD Threads::Threads
  PRIVATE sherd_flags PkgConfig::ROCKSDB PkgConfig::CURL PkgConfig::LZ4 PkgConfig::SODIUM
    PkgConfig::HIREDIS PkgConfig::CRYPTO)

add_executable(sherd_server main.c accept.c getpid.c)
set_target_properties(sherd_server PROPERTIES OUTPUT_NAME sherd-server SHERD_HOT ON)
target_compile_definitions(sherd_server PRIVATE SHERD_VERSION="${PROJECT_VERSION}")
target_link_libraries(sherd_server PRIVATE
  sherd_flags sherd_server_core sherd_client_core PkgConfig::BSD)
install(TARGETS sherd_server COMPONENT server)

add_subdirectory(embed)
