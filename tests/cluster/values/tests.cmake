sherd_add_script(cluster many_namespaces LONG TIMEOUT 900)
