sherd_add_test(unit image_format LINKS sherd_server_core)
