# Style and structure, checked as tests.
foreach(name IN ITEMS dashboard folders layers layers_refuse promises python words)
  sherd_add_script(lint ${name})
endforeach()
# These two run at the lowest priority, in the time that the other tests leave over.
sherd_add_script(lint format WAITS SECONDS 20 TIMEOUT 1200)
if(NOT SHERD_LTO) # clang-tidy does not know the options that gcc gets for it.
  sherd_add_script(lint tidy WAITS SECONDS 100 TIMEOUT 1200)
  sherd_add_command(lint.tidy.deep LONG WAITS SECONDS 400 TIMEOUT 3600
    COMMAND tests/lint/tidy.sh --deep)
endif()
sherd_add_script(lint pure ARGS $<TARGET_OBJECTS:sherd_coord>)
sherd_add_script(lint hooks ARGS $<TARGET_FILE:sherd> $<IF:$<BOOL:${SHERD_TEST_HOOKS}>,YES,NO>)

# If server/getpid.c were hidden or optimized away, only a benchmark would notice.
sherd_add_command(lint.getpid COMMAND sherd_server --version)
set_tests_properties(lint.getpid PROPERTIES ENVIRONMENT "LD_BIND_NOW=1;LD_DEBUG=bindings"
  PASS_REGULAR_EXPRESSION "libzmq[^\n]* to [^\n]*sherd-server[^\n]*`getpid'")
