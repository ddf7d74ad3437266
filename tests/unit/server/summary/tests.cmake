sherd_add_test(unit summary LINKS sherd_upkeep_rig sherd_service_rig)
sherd_add_test(unit agreement SOURCES unit/server/recovery/recovery_world.c LINKS sherd_fake_engine)
