sherd_add_test(cluster shared_rounds SECONDS 4 LONG_ARGS --full LINKS sherd_cluster_tests)
