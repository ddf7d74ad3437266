sherd_add_test(cluster hot_key BUSY SECONDS 5 LONG_ARGS --full LINKS sherd_cluster_tests)
