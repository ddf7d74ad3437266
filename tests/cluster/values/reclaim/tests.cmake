# It links the library's objects, so that it can shorten leases on their way to the nodes.
sherd_add_test(cluster reclaim SECONDS 12 LONG_ARGS --full
  LINKS sherd_cluster_tests sherd_client_core -Wl,--wrap=sherd_holders_ask)
