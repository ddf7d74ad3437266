sherd_add_test(unit large_values LINKS sherd_server_core)
