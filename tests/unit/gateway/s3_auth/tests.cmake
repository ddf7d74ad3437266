sherd_add_test(unit s3_auth LINKS sherd_gateway_core sherd_coord)
sherd_add_test(unit s3_hash LINKS sherd_gateway_core)
