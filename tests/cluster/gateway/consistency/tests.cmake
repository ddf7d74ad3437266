sherd_add_script(cluster gateway_consistency SECONDS 10)
sherd_add_command(cluster.gateway_consistency.long LONG BUSY TIMEOUT 900
  COMMAND tests/cluster/gateway/consistency/gateway_consistency.sh --rounds 24 --auditors)
