# The cluster's time, and clocks that are wrong.
target_sources(test_simulation PRIVATE simulation/faults/clocks.c)
target_sources(test_cluster_chaos PRIVATE chaos/cache.c)
