sherd_add_test(cluster near_cache SECONDS 6 WAITS LINKS sherd_cluster_tests)
sherd_add_script(cluster near_gateway LONG)
sherd_add_script(cluster near_faults PLAIN)
