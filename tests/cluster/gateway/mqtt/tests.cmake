sherd_add_script(cluster gateway_mqtt PLAIN WAITS SECONDS 40 TIMEOUT 600)
sherd_add_script(cluster gateway_mqtt_access LONG WAITS SECONDS 30 TIMEOUT 600)
sherd_add_script(cluster gateway_mqtt_receipts LONG WAITS SECONDS 10 TIMEOUT 600)
