sherd_add_test(unit server_users LINKS sherd_server_core)
