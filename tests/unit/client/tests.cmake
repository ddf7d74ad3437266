sherd_add_test(unit conf
  SOURCES ${PROJECT_SOURCE_DIR}/client/base/conf.c ${PROJECT_SOURCE_DIR}/client/base/conf_values.c
    ${PROJECT_SOURCE_DIR}/client/base/conf_settings.c
  LINKS sherd_coord PkgConfig::CONFUSE Threads::Threads -Wl,--wrap=fdopen)
foreach(name IN ITEMS client engine flow hedge hostile judge listing peers resolve strangers waiting)
  sherd_add_test(unit ${name} LINKS sherd_fake_cluster LABELS tsan)
endforeach()
sherd_add_test(unit refused LINKS sherd_fake_cluster LABELS tsan)
sherd_add_test(unit credential LINKS sherd_client_core)
sherd_add_test(unit large LINKS sherd_fake_cluster -Wl,--wrap=sherd_engine_submit LABELS tsan)
sherd_add_test(unit large_async LINKS sherd_fake_cluster LABELS tsan)
sherd_add_test(unit links LABELS tsan
  LINKS sherd_fake_cluster -Wl,--wrap=zmq_connect,--wrap=zmq_disconnect)
sherd_add_test(unit lookup LINKS sherd_fake_cluster LABELS tsan)
sherd_add_test(unit host LINKS sherd_fake_cluster -Wl,--wrap=zmq_ctx_new LABELS tsan)
sherd_add_test(unit txn_deadline
  LINKS sherd_fake_cluster -Wl,--wrap=sherd_clock_now_us,--wrap=sherd_engine_poll
        -Wl,--wrap=sherd_engine_submit)
sherd_add_test(unit watch_keys LINKS sherd_client_core
  -Wl,--wrap=sherd_clock_now_us,--wrap=sherd_engine_time_ms)
sherd_add_test(unit watch_pages LINKS sherd_fake_cluster LABELS tsan)
sherd_add_test(unit txn_limits LINKS sherd_fake_cluster)
sherd_add_test(unit set_back LINKS sherd_fake_cluster -Wl,--wrap=sherd_clock_wall_ms_now)
sherd_add_test(unit append LINKS sherd_fake_cluster -Wl,--wrap=sherd_compute,--wrap=free)
sherd_add_test(unit attributes LINKS sherd_fake_cluster)
sherd_add_test(unit no_memory
  LINKS sherd_fake_cluster -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
sherd_add_test(unit log LINKS sherd_client_core)
sherd_add_test(unit pieces LINKS sherd_client_core)
sherd_add_test(unit timers LINKS sherd_client_core)
sherd_add_test(unit transport LINKS sherd_client_core)
sherd_add_test(unit tcp LINKS sherd_server_core sherd_client_core)
sherd_add_test(unit roster LINKS sherd_client_core)
sherd_add_test(unit user_store LINKS sherd_server_core)
