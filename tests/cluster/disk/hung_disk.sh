#!/bin/sh
# hung_disk.sh: two disks of six hang. The others go on without those nodes, which refuse writes at
# first, then count as down, and are rebuilt later.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
for hung in 3 4; do
    node kill $hung
    expect 0 env SHERD_SERVER="$(faulty "$SHERD_SERVER")" "$sherd" cluster start $hung --dir "$cluster"
done
keeper_waits 2000
expect 0 sherd ns set default --min-shards 4 --timeout 30000 # or writes would need five nodes
until_it_prints '6 of 6 shards held' sherd set key precious --timeout 30000
echo hang >"$work/fault"
expect 0 sherd set first value --timeout 30000
status_says 'node 3 refuses writes'
status_says '"vacant":256,' --json
file_says "$cluster/node-3.log" 'does the disk hang?'
expect 0 sherd set other value --timeout 30000
rm "$work/fault"
expect 0 sherd status --wait 60
expect 0 sherd get key
prints precious
