sherd_add_test(cluster ordered PLAIN LONG_ARGS --full LINKS sherd_cluster_tests)
sherd_add_script(cluster ordered_cli)
