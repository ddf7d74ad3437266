sherd_add_test(unit tenancy LINKS sherd_server_core)
