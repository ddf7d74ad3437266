#!/bin/sh
# no_room.sh: disks that others have filled, and a keeper without descriptors. Needs root: the disks
# are mounted in a namespace that ends with the test.
if [ "${1-}" != --inside ]; then
    unshare --mount mount -t tmpfs sherd /tmp || { echo "no mounts here"; exit 77; }
    exec unshare --mount "$0" --inside
fi
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

watcher=
let_go() {
    result=$?
    [ -z "$watcher" ] || kill "$watcher"
    umount -lq "$cluster"/node-[34].state
    return $result
}
trap 'let_go; clean_up' EXIT

give_disk() { # NODE SIZE; it does not run, and keeps what it has
    state=$cluster/node-$1.state
    expect 0 cp -a "$state" "$work/kept-$1"
    expect 0 mount -t tmpfs -o "size=$2" sherd "$state"
    expect 0 cp -a "$work/kept-$1/." "$state"
}

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
node kill 3
give_disk 3 32m
node start 3
keeper_waits 4000
expect 0 sherd status --wait 60
until_it_prints '6 of 6 shards held' sherd set key precious --timeout 30000

cat /dev/zero >"$cluster/node-3.state/junk" 2>/dev/null
status_says 'node 3 is full'

echo '== a keeper that cannot check the keys says why, once'
keeper=$(cat "$cluster/node-0.pid")
limit=$(prlimit --pid "$keeper" --nofile --output SOFT --noheadings --raw)
# The descriptors that the kills set free lie above this limit, so the check gets none.
prlimit --pid "$keeper" --nofile=16:
kill -KILL "$(cat "$cluster/node-4.pid")" "$(cat "$cluster/node-5.pid")"
file_says "$cluster/node-0.log" 'cannot check keys: Too many open files'
sleep 1 # further turns of the keeper: nothing tells of them, if it is silent as it should be
prlimit --pid "$keeper" --nofile="$limit:"

echo '== the node with the full disk seals the map without two others, and starts again: reads go on'
status_says '"sealing":false,.*"vacant":256,' --json
[ "$(grep -c 'cannot check keys' "$cluster/node-0.log")" -eq 1 ] || fail "it is said again and again"
node kill 3
node start 3
expect 0 sherd get key --timeout 30000
prints precious

echo '== who watches a rebuild is told that the disk is too small'
keeper_waits 600000
node wipe 4 # else it would reuse the shards that it retains
give_disk 4 3m
node start 4
"$sherd" recover 4 --watch >"$work/watched" 2>&1 &
watcher=$!
file_says "$work/watched" 'node 4 waits; it has no room'
