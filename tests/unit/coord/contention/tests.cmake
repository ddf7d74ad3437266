sherd_add_test(unit contention LINKS sherd_coord)
