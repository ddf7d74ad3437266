sherd_add_test(unit gateway_batch LINKS sherd_fake_cluster
  SOURCES ${PROJECT_SOURCE_DIR}/client/gateway/core/batch.c
    ${PROJECT_SOURCE_DIR}/client/gateway/core/item.c)
