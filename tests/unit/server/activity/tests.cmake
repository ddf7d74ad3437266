sherd_add_test(unit activity LINKS sherd_server_core)
