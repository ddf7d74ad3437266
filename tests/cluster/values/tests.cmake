sherd_add_script(cluster many_namespaces LONG TIMEOUT 900)
sherd_add_script(cluster huge LONG WAITS SECONDS 620 TIMEOUT 900)
