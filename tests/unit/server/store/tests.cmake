sherd_add_test(unit store_memory LABELS release
  LINKS sherd_server_core -Wl,--wrap=malloc,--wrap=calloc)
sherd_add_test(unit store_table LINKS sherd_server_core -Wl,--wrap=sherd_hash_key)
sherd_add_test(unit store_cell LINKS sherd_server_core)
sherd_add_test(unit store_slabs LINKS sherd_server_core)
sherd_add_test(unit store TIMEOUT 300 LINKS sherd_store_model -Wl,--wrap=sherd_hash_key)
sherd_add_test(unit store_lmdb TIMEOUT 300 LINKS sherd_lmdb_fixture sherd_store_model)
sherd_add_test(unit store_lmdb_prefetch TIMEOUT 300 LINKS sherd_lmdb_fixture sherd_store_model
  -Wl,--wrap=posix_fadvise,--wrap=getrusage,--wrap=sherd_clock_now_us)
sherd_add_test(unit store_lmdb_addresses LINKS sherd_lmdb_fixture sherd_store_model)
sherd_add_test(unit store_lmdb_folder LINKS sherd_lmdb_fixture sherd_store_model)
sherd_add_test(unit store_lmdb_free_list LINKS sherd_lmdb_fixture sherd_store_model)
sherd_add_test(unit store_lmdb_page_size LINKS sherd_lmdb_fixture sherd_store_model)
sherd_add_support(sherd_lmdb_damage unit/server/store/lmdb/lmdb_damage.c
  LINKS sherd_lmdb_fixture sherd_store_model -Wl,--wrap=pread)
set(lmdb_damage sherd_lmdb_damage sherd_lmdb_fixture sherd_store_model)
sherd_add_test(unit store_lmdb_damage LONG HEAVY TIMEOUT 300 LINKS ${lmdb_damage})
sherd_add_test(unit store_lmdb_segments TIMEOUT 300 LINKS ${lmdb_damage}
  -Wl,--wrap=sherd_clock_now_us,--wrap=pwrite,--wrap=fdatasync,--wrap=fsync,--wrap=unlinkat
  -Wl,--wrap=rename,--wrap=mdb_txn_commit)
sherd_add_test(unit store_lmdb_structure LONG_ARGS 100 LINKS ${lmdb_damage})
sherd_add_test(unit store_lmdb_faults TIMEOUT 300 SOURCES support/io_fault.c
  LINKS sherd_lmdb_fixture sherd_store_model ${CMAKE_DL_LIBS} -Wl,--wrap=sherd_clock_now_us)
