# Planned moves between real servers.
sherd_add_support(sherd_moves_tests cluster/moves/load.c cluster/moves/members.c
  LINKS sherd_cluster_tests)
set(moves LINKS sherd_moves_tests sherd_cluster_tests)
sherd_add_test(cluster resize PLAIN SECONDS 80 LONG_ARGS --full ${moves})
sherd_add_test(cluster move_restart LONG SECONDS 40 TIMEOUT 400 ${moves})
sherd_add_script(cluster moved_values LONG WAITS SECONDS 40)
