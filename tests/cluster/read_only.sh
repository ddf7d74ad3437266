#!/bin/sh
# read_only.sh: of six nodes at 4+2, one has a disk that fails, and one is down for too long.
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"

set_up() { # node 3 has a disk that fails from now on, though it does not know yet
    cluster_down
    rm -rf "$work/cluster" "$work/fault"
    cluster_up --nodes 6 --code 4+2 --store lmdb
    keeper_waits 600000
    node kill 3
    expect 0 env SHERD_SERVER="$(faulty_server)" "$sherd" cluster start 3 --dir "$cluster"
    expect 0 sherd set key precious --timeout 30000
    expect 0 sherd status --wait 60
    echo EIO >"$work/fault"
}

node_5_stays_away() {
    node kill 5
    keeper_waits 2000
    status_says 'no writes in 256 partitions'
    ! sherd set key other --timeout 1000 >"$out" 2>&1 || fail "a write is taken"
    expect 0 sherd get key --timeout 30000
    prints precious
}

one_more_loss_is_borne() {
    node wipe 4
    rm "$work/fault"
    node start 4
    node start 5
    expect 0 sherd status --wait 60
    expect 0 sherd get key
    prints precious
}

echo '== the disk fails at a write'
set_up
expect 0 sherd set other value --timeout 30000
status_says 'node 3 refuses writes'
node_5_stays_away
one_more_loss_is_borne

echo '== the disk fails at the map that does without node 5' # unless an idle node's note is first
set_up
node_5_stays_away
one_more_loss_is_borne

echo '== an operator who wants writes stops the node'
set_up
node_5_stays_away
node kill 3
expect 0 sherd set key again --timeout 30000
prints '4 of 6 shards held'
