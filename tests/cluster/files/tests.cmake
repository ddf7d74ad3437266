add_executable(set_key cluster/files/set_key.c)
target_link_libraries(set_key PRIVATE sherd_flags sherd)
sherd_add_script(cluster export SECONDS 8)
