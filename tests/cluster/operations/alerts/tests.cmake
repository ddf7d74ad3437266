# The alert rules and the dashboard in docker/monitoring.
sherd_add_script(cluster alert_rules SECONDS 2)
sherd_add_script(cluster alerts_live LONG WAITS SECONDS 90 TIMEOUT 400)
