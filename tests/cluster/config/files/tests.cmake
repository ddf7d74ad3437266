sherd_add_script(cluster named_files)
