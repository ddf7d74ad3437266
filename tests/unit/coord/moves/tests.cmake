sherd_add_test(unit move LINKS sherd_coord)
