sherd_add_test(unit hot LINKS sherd_server_core)
