# Style and structure, checked as tests.
foreach(name IN ITEMS dashboard folders layers layers_refuse python words)
  sherd_add_script(lint ${name})
endforeach()
if(NOT SHERD_SANITIZE) # Only such a build knows all tests of the default run.
  sherd_add_script(lint promises PLAIN)
endif()
# These two run at the lowest priority, in the time that the other tests leave over.
sherd_add_script(lint format WAITS SECONDS 20 TIMEOUT 1200)
if(NOT SHERD_LTO) # clang-tidy does not know the options that gcc gets for it.
  sherd_add_script(lint tidy PLAIN WAITS SECONDS 400 TIMEOUT 1200)
  sherd_add_command(lint.tidy.deep LONG WAITS SECONDS 400 TIMEOUT 3600
    COMMAND tests/lint/tidy.sh --deep)
endif()
sherd_add_script(lint pure ARGS $<TARGET_OBJECTS:sherd_coord>)
sherd_add_script(lint hooks ARGS $<TARGET_FILE:sherd> $<IF:$<BOOL:${SHERD_TEST_HOOKS}>,YES,NO>)

# If server/getpid.c were hidden or optimized away, only a benchmark would notice.
sherd_add_command(lint.getpid COMMAND sherd_server --version)
set_tests_properties(lint.getpid PROPERTIES ENVIRONMENT "LD_BIND_NOW=1;LD_DEBUG=bindings"
  PASS_REGULAR_EXPRESSION "libzmq[^\n]* to [^\n]*sherd-server[^\n]*`getpid'")

# With a lock each, the gateway and its libsherd would now and then parse two files at once.
sherd_add_command(lint.conf_lock COMMAND sherd_gateway --version)
set_tests_properties(lint.conf_lock PROPERTIES ENVIRONMENT "LD_DEBUG=bindings"
  PASS_REGULAR_EXPRESSION "libsherd[^\n]* to [^\n]*sherd-gateway[^\n]*`sherd_conf_lock'")
