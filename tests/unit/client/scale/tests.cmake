sherd_add_test(unit rota LINKS sherd_client_core)
sherd_add_test(unit shared_maps LINKS sherd_client_core sherd_fake_map LABELS tsan)
