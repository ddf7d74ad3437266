sherd_add_test(unit holdings LINKS sherd_server_core)
sherd_add_test(unit metering LINKS sherd_upkeep_rig sherd_service_rig)
