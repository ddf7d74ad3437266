# The planner of moves.
sherd_add_test(unit balance SOURCES ${PROJECT_SOURCE_DIR}/bench/balance/model.c LINKS sherd_coord)
