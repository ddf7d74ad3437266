set(index_node unit/server/index/node.c $<TARGET_OBJECTS:sherd_service_rig>)
sherd_add_test(unit key_sets LINKS sherd_server_core)
sherd_add_test(unit ordered_index SOURCES ${index_node} LINKS sherd_fake_map)
sherd_add_test(unit ordered_cost LONG BUSY SOURCES ${index_node} LINKS sherd_fake_map
  LABELS release TIMEOUT 900 SECONDS 60)
