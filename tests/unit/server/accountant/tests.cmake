sherd_add_test(unit charges LINKS sherd_server_core PkgConfig::SODIUM)
sherd_add_test(unit account_wire LINKS sherd_coord)
