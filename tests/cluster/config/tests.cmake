# Settings that change while a cluster runs.
sherd_add_script(cluster config PLAIN WAITS)
sherd_add_script(cluster config_limits LONG TIMEOUT 400)
