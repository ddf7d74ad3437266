sherd_add_test(unit gateway_daemon LINKS sherd_gateway_core
  -Wl,--wrap=MHD_add_connection,--wrap=MHD_run
  -Wl,--wrap=gateway_loop_gateway,--wrap=gateway_loop_watch,--wrap=gateway_loop_add_task)
