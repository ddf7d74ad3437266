# Python loads libsherd, which a sanitizer's build does not allow.
if(NOT SHERD_SANITIZE)
  sherd_add_script(cluster feature_matrix LONG SERIAL TIMEOUT 600 LABELS release)
  add_dependencies(release_tests sherd_bench_library sherd_gateway)
endif()
