sherd_add_support(sherd_lease_suite unit/server/lease/rig.c unit/server/lease/suite.c
  LINKS sherd_server_core PkgConfig::CMOCKA)
sherd_add_test(unit lease_folder WAITS SOURCES support/random_map.c LINKS sherd_lease_suite
  -Wl,--wrap=fsync,--wrap=close,--wrap=unlink,--wrap=mkdir,--wrap=rename,--wrap=sherd_clock_now_us)
