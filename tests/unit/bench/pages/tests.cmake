sherd_add_command(unit.bench_pages COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/test_pages.py)
