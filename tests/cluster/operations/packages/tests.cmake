sherd_add_command(cluster.packages LONG SERIAL TIMEOUT 1800
  COMMAND tests/cluster/operations/packages/packages.sh)
