# The dashboard in headless Chromium. Each test_NAME.py is the test cluster.dashboard_NAME.
file(GLOB modules CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/test_*.py)
foreach(module IN LISTS modules)
  string(REGEX REPLACE ".*/test_(.*)\\.py" "\\1" name ${module})
  set(run LONG)
  if(name MATCHES "^(frame|key|nodes)$") # sign-in, values as text, and what stops a node
    set(run PLAIN)
  endif()
  sherd_add_command(cluster.dashboard_${name} ${run} SECONDS 70 TIMEOUT 600
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/dashboard.sh test_${name})
endforeach()
