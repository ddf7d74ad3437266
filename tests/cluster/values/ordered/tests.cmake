sherd_add_test(cluster ordered LONG LONG_ARGS --full LINKS sherd_cluster_tests)
sherd_add_script(cluster ordered_cli)
