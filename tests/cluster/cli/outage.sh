#!/bin/sh
# outage.sh: status reports the outages that clients have, whatever the keeper hears.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
expect 0 sherd ns set default --min-shards 5 --timeout 30000 # so writes stop before reads do
expect 0 sherd status --wait 60

echo '== a namespace in memory has a line of its own'
expect 0 sherd ns create fast --tier memory --timeout 30000
expect 0 sherd -n fast set key value --timeout 30000
status_says '^  *in memory  *1 '
expect 0 sherd ns drop fast --timeout 30000
expect 0 sherd status --wait 60

echo '== the keeper has moved, and the running nodes have its old address; another node is down'
sed -i "s/^\(keeper *=.*:\)[0-9]*/\1$((base_port + 7))/" "$cluster/cluster.conf" \
    "$cluster/node-0.conf"
keeper_waits 600000
node kill 5
status_says "keeper on node 0 (tcp://127.0.0.1:$((base_port + 7)))"
status_says '^ *1 .* up .* 0\.[0-9] s'
expect 0 sherd set key value --timeout 30000
expect 5 sherd status --timeout 3000
! grep 'cannot be written' "$out" || fail "status reports an outage, but writes succeed"

echo '== an outage is reported without the keeper'
node kill 0
status_says '256 of 256 partitions cannot be written, and 0 of them cannot be read'
expect 0 sherd get key --timeout 30000
node kill 4
status_says '"unwritable":256,"unreadable":256' --json

echo '== a node whose store nobody can confirm does not serve'
for number in 1 2 3; do node kill $number; done
node start 1
status_says 'node 1 waits until the keeper or enough other nodes confirm'
status_says '^ *1 .* unconfirmed '
