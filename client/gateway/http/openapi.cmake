# Turns openapi.json into the list of bytes that openapi.c includes.
set(document ${CMAKE_CURRENT_LIST_DIR}/openapi.json)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${document})
file(READ ${document} bytes HEX)
string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
file(CONFIGURE OUTPUT generated/openapi.inc CONTENT "${bytes}\n")
target_include_directories(sherd_gateway_core PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
