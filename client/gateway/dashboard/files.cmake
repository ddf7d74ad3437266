# Builds the dashboard's files into the gateway, as the table that http/dashboard.c includes.
file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/files/*.html
  ${CMAKE_CURRENT_LIST_DIR}/files/*.css ${CMAKE_CURRENT_LIST_DIR}/files/*.js
  ${CMAKE_CURRENT_LIST_DIR}/files/*.svg)
set(table ${CMAKE_CURRENT_BINARY_DIR}/generated/dashboard.inc)
add_custom_command(OUTPUT ${table} DEPENDS ${files} ${CMAKE_CURRENT_LIST_DIR}/embed.cmake
  COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -DTABLE=${table}
    -P ${CMAKE_CURRENT_LIST_DIR}/embed.cmake
  VERBATIM)
target_sources(sherd_gateway_core PRIVATE ${table})
