#!/bin/sh
# origin_agent.sh PART: runs that part of origin_agent.py on a cluster with disks.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

case $1 in
disk) cluster_up --nodes 3 --code 2+1 --store disk --max-disk 32MiB ;;
lost) cluster_up --nodes 6 --code 4+2 --store disk ;;
through) cluster_up --nodes 3 --code 2+1 --store disk --secure ;;
*) cluster_up --nodes 3 --code 2+1 --store disk ;;
esac
ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 \
    python3 -B tests/cluster/origin_agent/origin_agent.py "$sherd" "$cluster" "$1" ||
    fail "$1: $(tail -n 5 "$cluster"/node-*.log)"
