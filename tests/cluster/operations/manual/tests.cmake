sherd_add_command(cluster.manual_pages COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/pages.py)
sherd_add_command(cluster.completion COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/completion.py)
