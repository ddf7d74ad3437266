sherd_add_test(unit keeper
  SOURCES unit/server/keeper/keeper_world.c ${PROJECT_SOURCE_DIR}/client/base/clock.c ${PROJECT_SOURCE_DIR}/client/base/log.c
  LINKS sherd_server_core LABELS tsan)
sherd_add_test(unit keeper_inbox SOURCES unit/server/keeper/keeper_world.c
  LINKS sherd_server_core -Wl,--wrap=sherd_keeper_serve)
sherd_add_test(unit keeper_serials LINKS sherd_server_core)
sherd_add_test(unit keeper_load LINKS sherd_fake_engine)
sherd_add_test(unit candidate SOURCES unit/server/keeper/keeper_world.c
  LINKS sherd_server_core LABELS tsan WAITS SECONDS 6)
