# The linearizability checker, which the simulator and the cluster tests use, and its own tests.
add_library(sherd_history_tests STATIC
  history/check.c history/explain.c history/history.c history/memo.c history/problem.c
  history/order.c history/read.c history/write.c)
target_include_directories(sherd_history_tests PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(sherd_history_tests PUBLIC PkgConfig::JANSSON Threads::Threads
  PRIVATE sherd_flags)
add_executable(check_history history/check_history.c)
target_link_libraries(check_history PRIVATE sherd_flags sherd_history_tests)
sherd_add_script(history check_history)
sherd_add_test(history check LINKS sherd_history_tests)
sherd_add_test(history order LINKS sherd_history_tests)
sherd_add_test(history json SOURCES history/generate.c LINKS sherd_history_tests LABELS tsan)
sherd_add_test(history random TIMEOUT 300 SOURCES history/brute.c history/generate.c
  LINKS sherd_history_tests)
