sherd_add_test(unit unread_answers LABELS tsan LINKS sherd_server_core)
sherd_add_test(unit release LINKS sherd_server_core)
