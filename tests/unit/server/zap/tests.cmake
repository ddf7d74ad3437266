sherd_add_test(unit zap LABELS tsan LINKS sherd_server_core)
