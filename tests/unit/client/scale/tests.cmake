sherd_add_test(unit rota LINKS sherd_client_core)
