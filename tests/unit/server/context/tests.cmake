sherd_add_test(unit context LINKS sherd_server_core)
