sherd_add_test(unit store_memory LABELS release
  LINKS sherd_server_core -Wl,--wrap=malloc,--wrap=calloc)
sherd_add_test(unit store_table LINKS sherd_server_core -Wl,--wrap=sherd_hash_key)
sherd_add_test(unit store_cell LINKS sherd_server_core)
sherd_add_test(unit store_slabs LINKS sherd_server_core)
sherd_add_test(unit store TIMEOUT 300 LINKS sherd_store_model -Wl,--wrap=sherd_hash_key)
sherd_add_support(sherd_disk_fixture unit/server/store/disk/fixture.c unit/server/store/store_content.c
  LINKS sherd_server_core PkgConfig::CMOCKA -Wl,--wrap=sherd_clock_now_us)
set(disk sherd_disk_fixture sherd_store_model)
sherd_add_test(unit store_disk TIMEOUT 300 LINKS ${disk} LABELS tsan)
sherd_add_test(unit store_disk_damage TIMEOUT 300 LONG_ARGS 5000 LINKS ${disk})
sherd_add_test(unit store_disk_index LINKS ${disk})
sherd_add_test(unit store_disk_faults TIMEOUT 300 SOURCES support/io_fault.c
  LINKS ${disk} ${CMAKE_DL_LIBS})
sherd_add_test(unit store_disk_power PLAIN TIMEOUT 300 LONG_ARGS 1000
  SOURCES unit/server/store/disk/power.c LINKS ${disk})
target_compile_definitions(test_unit_store_disk_power PRIVATE
  FIXTURES="${PROJECT_SOURCE_DIR}/tests/fixtures")
