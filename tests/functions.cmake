# The functions that register tests. Paths are relative to tests/.
#
# sherd_add_test(unit writer ...)   builds test_writer.c, found below unit/, as the test unit.writer.
#   SOURCES    more files                    LINKS  targets to link
#   HEAVY      Under a sanitizer it gets --small. The release build runs all of it.
#   LONG_ARGS  With these arguments it is also NAME.long, which runs without a sanitizer.
# sherd_add_script(cluster ns ...)  runs ns.sh, found below cluster/, as the test cluster.ns.
# sherd_add_command(cluster.x COMMAND ...)  runs any command.
#
# All three take:
#   ARGS     arguments
#   LABELS   `tsan` and `release` make it run in those builds too.
#   LONG     Only `run.sh --long` runs it, and it must not be the only test of a promise. It runs in
#            the build `release` with that label, in `dev` with `sanitized`, and otherwise in `plain`.
#   PLAIN    run.sh runs it in the build `plain`, without sanitizers, which is quicker and has a
#            true use of memory. `run.sh --sanitized` runs it under them.
#   TIMEOUT  in seconds, 180 by default
#   SECONDS  about how long it takes. Long tests start first.
#   WAITS, BUSY, SERIAL  It needs a quarter of a core, a whole core, or the machine to itself.
#            The default is half a core. run.sh gives ctest four job slots for each core.
#
# A test runs in the root of the repository and finds the build folder in SHERD_BUILD. It exits with
# 77 to say that it cannot run here.

add_custom_target(plain_tests)   # what the preset `plain` builds
add_custom_target(tsan_tests)    # what the preset `tsan` builds
add_custom_target(release_tests) # what run.sh needs of the release build

# Gives each cluster test 120 ports of its own, between 10000 and 32000. The blocks are rotated by
# the name of the build folder, so that one test can run in two builds at once. Tests of different
# groups never run at once, and may share a block.
function(sherd_reserve_ports test group)
  set(blocks 183)
  set_property(GLOBAL APPEND PROPERTY sherd_tests_${group} ${test})
  get_property(tests GLOBAL PROPERTY sherd_tests_${group})
  list(LENGTH tests count)
  if(count GREATER blocks)
    message(FATAL_ERROR "${test}: there are no ports for more than ${blocks} ${group} cluster tests")
  endif()
  string(MD5 hash ${PROJECT_BINARY_DIR})
  string(SUBSTRING ${hash} 0 4 hash)
  math(EXPR first "10000 + (0x${hash} + ${count}) % ${blocks} * 120")
  set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT SHERD_TEST_PORTS=${first})
endfunction()

function(sherd_add_command test)
  cmake_parse_arguments(PARSE_ARGV 1 arg "LONG;PLAIN;WAITS;BUSY;SERIAL" "TIMEOUT;SECONDS"
    "COMMAND;ARGS;LABELS")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "${test}: unknown arguments ${arg_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 180)
  endif()
  set(slots 2)
  if(arg_WAITS)
    set(slots 1)
  elseif(arg_BUSY)
    set(slots 4)
  endif()
  set(configurations "")
  set(group default)
  if(arg_LONG)
    set(group long)
  elseif(arg_PLAIN)
    set(group plain)
  endif()
  if(arg_LONG OR (arg_PLAIN AND SHERD_SANITIZE))
    set(configurations CONFIGURATIONS long)
  endif()
  string(REGEX MATCH "^[a-z]+" label ${test})
  add_test(NAME ${test} ${configurations} COMMAND ${arg_COMMAND} ${arg_ARGS}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} COMMAND_EXPAND_LISTS)
  set_tests_properties(${test} PROPERTIES
    LABELS "${label};${group};${arg_LABELS}" TIMEOUT ${arg_TIMEOUT} SKIP_RETURN_CODE 77
    PROCESSORS ${slots} RUN_SERIAL ${arg_SERIAL} ENVIRONMENT SHERD_BUILD=${PROJECT_BINARY_DIR})
  if(arg_SECONDS)
    set_tests_properties(${test} PROPERTIES COST ${arg_SECONDS})
  endif()
  if(label STREQUAL cluster)
    sherd_reserve_ports(${test} ${group})
  endif()
endfunction()

function(sherd_find_one result pattern)
  file(GLOB_RECURSE found ${pattern})
  list(LENGTH found count)
  if(NOT count EQUAL 1)
    message(FATAL_ERROR "${count} files match tests/${pattern}; exactly one must")
  endif()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

function(sherd_add_script label name)
  sherd_find_one(script ${label}/${name}.sh)
  sherd_add_command(${label}.${name} ${ARGN} COMMAND ${script})
endfunction()

function(sherd_add_test label name)
  cmake_parse_arguments(PARSE_ARGV 2 arg "HEAVY;LONG;PLAIN;WAITS;BUSY;SERIAL" "TIMEOUT;SECONDS"
    "SOURCES;LINKS;ARGS;LONG_ARGS;LABELS")
  set(test ${label}.${name})
  set(target test_${label}_${name})
  set(options ${arg_UNPARSED_ARGUMENTS}) # which sherd_add_command refuses
  foreach(flag IN ITEMS LONG PLAIN WAITS BUSY SERIAL)
    if(arg_${flag})
      list(APPEND options ${flag})
    endif()
  endforeach()
  if(arg_HEAVY)
    list(APPEND arg_LABELS release)
  endif()
  list(APPEND options TIMEOUT ${arg_TIMEOUT} SECONDS ${arg_SECONDS} LABELS ${arg_LABELS})

  sherd_find_one(source ${label}/test_${name}.c)
  add_executable(${target} ${source} ${arg_SOURCES})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE sherd_flags ${arg_LINKS} PkgConfig::CMOCKA)
  if(SHERD_SANITIZE AND label MATCHES "unit|cluster" AND NOT arg_HEAVY
      AND NOT source MATCHES "/server/store/")
    # Its own lines run only for a moment, and take twice as long to compile when optimized.
    set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS -O0)
  endif()
  if(arg_PLAIN)
    add_dependencies(plain_tests ${target})
  endif()
  if(tsan IN_LIST arg_LABELS)
    add_dependencies(tsan_tests ${target})
  endif()
  if(release IN_LIST arg_LABELS OR arg_LONG_ARGS)
    add_dependencies(release_tests ${target})
  endif()

  if(arg_HEAVY AND SHERD_SANITIZE)
    list(APPEND arg_ARGS --small)
  endif()
  sherd_add_command(${test} ${options} COMMAND ${target} ${arg_ARGS})
  if(arg_LONG_ARGS AND NOT SHERD_SANITIZE)
    set(share BUSY)
    if(label STREQUAL cluster) # At full size they judge times and memory.
      set(share SERIAL)
    endif()
    sherd_add_command(${test}.long LONG ${share} TIMEOUT 3600 LABELS release
      COMMAND ${target} ${arg_LONG_ARGS})
  endif()
endfunction()

# sherd_add_support(NAME SOURCES... [LINKS...]): what several tests share is compiled once. Each
# that links NAME gets its objects, all of them: so they may stand in for a library's.
function(sherd_add_support name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LINKS")
  add_library(${name} OBJECT ${arg_UNPARSED_ARGUMENTS})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PUBLIC ${arg_LINKS} PRIVATE sherd_flags)
endfunction()
