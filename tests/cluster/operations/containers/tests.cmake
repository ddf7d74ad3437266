sherd_add_script(cluster container_setup)
sherd_add_script(cluster compose LONG SERIAL TIMEOUT 1800 SECONDS 400 LABELS release)
