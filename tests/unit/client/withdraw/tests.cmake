sherd_add_test(unit withdraw LINKS sherd_fake_cluster)
