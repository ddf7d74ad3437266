sherd_add_test(unit mirror SOURCES unit/server/service/rig.c
  LINKS sherd_server_core sherd_client_core)
