sherd_add_test(unit sharing LINKS sherd_fake_cluster -Wl,--wrap=sherd_compute,--wrap=malloc)
sherd_add_test(unit keeper_search LINKS sherd_fake_cluster)
