# What all protocols of the gateway share. Each protocol has a folder of its own.
sherd_add_script(cluster gateway_process WAITS SECONDS 10)
