sherd_add_command(cluster.manual_pages PLAIN
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/pages.py)
sherd_add_command(cluster.completion PLAIN
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_LIST_DIR}/completion.py)
