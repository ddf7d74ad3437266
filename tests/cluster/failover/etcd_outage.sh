#!/bin/sh
# etcd_outage.sh: the cluster serves while etcd is unreachable, and survives the loss of etcd's data.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/etcd.sh
. "$here/../harness/etcd.sh"
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/servers.sh"

etcd_up 1
describe ours 2+1 3 "etcd = \"$etcd_urls\""
start_all
expect 0 sherd status --wait 60
expect 0 sherd ns create pantry --timeout 30000

echo '== etcd hangs: the keeper stops, and reads and writes go on'
keeper_is_not none
etcd_pause 0
file_says "$(log_of "$keeper")" 'the keeper no more'
file_says "$(log_of 1)" 'the lease cannot be read'
expect 0 sherd -n pantry set salt coarse
expect 0 sherd -n pantry get salt
prints coarse
etcd_resume 0
keeper_is_not none
expect 0 sherd ns set default --max-value 1MiB --timeout 30000

echo "== etcd's data is lost: the --init with which node 0 still runs makes no new cluster"
etcd_up 1
for each in 0 1 2; do file_says "$(log_of $each)" 'no map in'; done
[ -z "$(etcd_keys /sherd/)" ] || fail "etcd has keys: $(etcd_keys /sherd/)"
expect 0 sherd -n pantry set pepper black

echo '== --keeper-lost takes the map over from the nodes'
stop 2
start 2 --keeper-lost
status_says 'map 100000[2-9], live'
expect 0 sherd status --wait 60
stop 2
keeper_is_not 2
expect 0 sherd -n pantry get pepper
prints black
