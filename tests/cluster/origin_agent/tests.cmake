# The servers' side of origins. Each part has a cluster of its own.
sherd_find_one(origin_agent cluster/origin_agent.sh)
sherd_add_command(cluster.origin_agent_races SECONDS 8 COMMAND ${origin_agent} races)
foreach(part through behind crash quota disk leave restore lost stop)
  sherd_add_command(cluster.origin_agent_${part} LONG SECONDS 40 COMMAND ${origin_agent} ${part})
endforeach()
