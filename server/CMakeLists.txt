# The shard server's parts, as a library, so that tests can use them one by one; and the server.
add_library(sherd_server_core STATIC
  address.c
  background.c
  budget.c
  changes.c
  compare.c
  confirmation.c
  credit.c
  decisions.c
  directory.c
  chunks.c
  evict.c
  expired.c
  forget.c
  frozen.c
  grants.c
  heartbeat.c
  jobs.c
  keeper.c
  keeper_audit.c
  keeper_claim.c
  keeper_file.c
  keeper_load.c
  keeper_serials.c
  keeper_serve.c
  keeper_stats.c
  map_new.c
  map_query.c
  node_state.c
  notes.c
  old_copy.c
  pages.c
  pass.c
  prefault.c
  pressure.c
  queue.c
  records.c
  recovery.c
  repairs.c
  requests.c
  router.c
  scrub.c
  sealed.c
  service.c
  sessions.c
  sightings.c
  skew.c
  starting.c
  state_dir.c
  stats.c
  store_cell.c
  store_chain.c
  store_slabs.c
  store_lmdb.c
  store_lmdb_check.c
  store_lmdb_clean.c
  store_lmdb_env.c
  store_lmdb_fault.c
  store_lmdb_index.c
  store_lmdb_journal.c
  store_lmdb_mend.c
  store_lmdb_open.c
  store_lmdb_pages.c
  store_lmdb_prefetch.c
  store_lmdb_record.c
  store_lmdb_shard.c
  store_memory.c
  store_table.c
  sweep.c
  throttle.c
  tiers.c
  turn.c
  walker.c
  witness.c)
target_include_directories(sherd_server_core PUBLIC ${PROJECT_SOURCE_DIR}) # "server/store.h"
target_link_libraries(sherd_server_core
  PUBLIC sherd_client_core sherd_coord sherd_ecc PkgConfig::ZMQ PkgConfig::JANSSON Threads::Threads
  PRIVATE sherd_flags PkgConfig::LMDB)

add_executable(sherd_server main.c accept.c getpid.c)
set_target_properties(sherd_server PROPERTIES OUTPUT_NAME sherd-server SHERD_HOT ON)
target_compile_definitions(sherd_server PRIVATE SHERD_VERSION="${PROJECT_VERSION}")
target_link_libraries(sherd_server PRIVATE
  sherd_flags sherd_server_core sherd_client_core PkgConfig::BSD)
install(TARGETS sherd_server)
