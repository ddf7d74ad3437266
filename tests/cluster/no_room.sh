#!/bin/sh
# no_room.sh: disks that others have filled, and a keeper without descriptors. Needs root: the disks
# are mounted in a namespace that ends with the test.
if [ "${1-}" != --inside ]; then
    unshare --mount mount -t tmpfs sherd /tmp || { echo "no mounts here"; exit 77; }
    exec unshare --mount "$0" --inside
fi
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"

watcher=
end() {
    result=$?
    [ -z "$watcher" ] || kill "$watcher"
    umount -lq "$cluster"/node-[34].state
    return $result
}
trap 'end; clean_up' EXIT

give_disk() { # NODE SIZE; it does not run, and keeps what it has
    state=$cluster/node-$1.state
    expect 0 cp -a "$state" "$work/kept-$1"
    expect 0 mount -t tmpfs -o "size=$2" sherd "$state"
    expect 0 cp -a "$work/kept-$1/." "$state"
}

cluster_up --nodes 6 --code 4+2 --store lmdb
keeper_waits 600000
node kill 3
give_disk 3 32m
node start 3
expect 0 sherd status --wait 60
expect 0 sherd set key precious --timeout 30000
prints '6 of 6 shards held'

echo '== no map counts on a full disk, and reads go on'
cat /dev/zero >"$cluster/node-3.state/junk" 2>/dev/null
status_says "node 3 refuses writes: its store says 'No space left"
keeper_waits 2000
status_says '"id":5,[^}]*"state":"up","heard_ms_ago"' --json
kill -KILL "$(cat "$cluster/node-4.pid")" "$(cat "$cluster/node-5.pid")" # at once
status_says '"id":5,[^}]*"state":"out"' --json
expect 0 sherd get key --timeout 30000
prints precious

echo '== a keeper that cannot check the keys says why, and does so when it can'
keeper=$(cat "$cluster/node-0.pid")
limit=$(prlimit --pid "$keeper" --nofile --output SOFT --noheadings --raw)
status_says '"keeper":{[^}]*"version":1,' --json
prlimit --pid "$keeper" --nofile=8:
rm "$cluster/node-3.state/junk"
file_says "$cluster/node-0.log" 'cannot check keys: Too many open files'
prlimit --pid "$keeper" --nofile="$limit:"
status_says '"vacant":256,' --json
expect 0 sherd set key again --timeout 30000
[ "$(grep -c 'cannot check keys' "$cluster/node-0.log")" -eq 1 ] || fail "it is said again and again"

echo '== who watches a rebuild is told that the disk is too small'
keeper_waits 600000
give_disk 4 3m
node start 4
"$sherd" recover 4 --watch >"$work/watched" 2>&1 &
watcher=$!
file_says "$work/watched" 'node 4 waits: it has no room'
