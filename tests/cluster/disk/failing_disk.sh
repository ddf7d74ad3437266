#!/bin/sh
# failing_disk.sh: of six nodes at 4+2 one is down, and the disk of another fails.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
node kill 3
expect 0 env SHERD_SERVER="$(faulty "$SHERD_SERVER")" "$sherd" cluster start 3 --dir "$cluster"
expect 0 sherd set key precious --timeout 30000
expect 0 sherd status --wait 60
keeper_waits 600000
node kill 5

echo '== one is down and one cannot write: a transaction does without both'
echo EIO >"$work/fault"
printf 'set a 1\nset b 1\ncommit\n' >"$work/script"
expect 0 sherd txn --timeout 30000 <"$work/script"
rm "$work/fault"

keeper_waits 2000
status_says '"vacant":256,"lost":0,"open_epochs_max":1}' --json

echo '== the disk fails after the other was vacated: the other four take writes'
echo EIO >"$work/fault"
sherd set first value --timeout 1000 >"$out" 2>&1 # finds the fault; node 3 may not answer this one
status_says 'node 3 refuses writes'
! grep 'is full' "$out" || fail "a disk that fails is not full"
expect 0 sherd set other value --timeout 30000
prints '4 of 6 shards held'
expect 0 sherd get key --timeout 30000
prints precious

echo '== the vacated node comes back: it is rebuilt'
node start 5
expect 0 timeout 60 "$sherd" recover 5 --watch
until_it_prints '5 of 6 shards held' sherd set other value --timeout 30000
expect 0 sherd get key
prints precious
