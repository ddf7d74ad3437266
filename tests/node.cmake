# A node and its disk: the right state_dir, old copies, the memory tier, and stored formats.
add_library(other_lmdb MODULE support/other_lmdb.c) # preloaded, so without a sanitizer of its own
target_include_directories(other_lmdb PRIVATE ${LMDB_INCLUDE_DIRS})
sherd_add_script(cluster own_disk WAITS)
sherd_add_script(cluster confirmation WAITS)
sherd_add_script(cluster tiers WAITS)
sherd_add_script(cluster upgrade)
