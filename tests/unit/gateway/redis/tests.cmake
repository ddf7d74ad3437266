sherd_add_test(unit redis_parser LINKS sherd_gateway_core)
sherd_add_test(unit redis_text LINKS sherd_gateway_core)
