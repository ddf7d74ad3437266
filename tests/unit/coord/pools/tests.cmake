# Pools, their policies, and the relief of loaded nodes.
sherd_add_test(unit pools SOURCES ${PROJECT_SOURCE_DIR}/bench/balance/model.c LINKS sherd_coord)
