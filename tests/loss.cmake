# Loss is visible: lost values, outages, and watches whose cluster is gone.
sherd_add_script(cluster lost_values WAITS)
sherd_add_script(cluster outage WAITS)
sherd_add_script(cluster watch_end WAITS)
