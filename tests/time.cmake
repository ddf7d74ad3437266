# The cluster's time, and clocks that are wrong.
target_sources(test_simulation PRIVATE simulation/clocks.c)
target_sources(test_cluster_chaos PRIVATE cluster/chaos_cache.c)
