# Builds the dashboard's files into the gateway. It writes the C that http/dashboard.c includes: an
# array that embeds each file, and then the table `files`.
block()
  set(type.html "text/html")
  set(type.css "text/css")
  set(type.js "text/javascript")
  set(type.svg "image/svg+xml")
  set(folder ${CMAKE_CURRENT_LIST_DIR}/files)
  file(GLOB paths CONFIGURE_DEPENDS ${folder}/*.html ${folder}/*.css ${folder}/*.js ${folder}/*.svg)

  set(arrays "")
  set(rows "")
  foreach(path IN LISTS paths)
    cmake_path(GET path FILENAME name)
    cmake_path(GET path EXTENSION LAST_ONLY extension)
    string(MAKE_C_IDENTIFIER file_${name} array)
    string(APPEND arrays "static unsigned char ${array}[] = {\n#embed \"${path}\"\n};\n")
    string(APPEND rows "{\"${name}\", \"${type${extension}}\", ${array}, sizeof(${array})},\n")
  endforeach()
  file(CONFIGURE OUTPUT generated/dashboard.inc @ONLY
    CONTENT "@arrays@static const struct file files[] = {\n@rows@};\n")
endblock()
target_include_directories(sherd_gateway_core PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
