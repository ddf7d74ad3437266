#!/bin/sh
# own_disk.sh: a server refuses a state_dir that is missing, foreign or of another format, and
# changes nothing. An empty folder replaces a disk, and the old disk can still come back.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../harness/by_hand.sh"

content() { find "$cluster" -path "$state*" \( -type f -exec cksum {} + -o -print \) | sort; }

is_refused() { # TEXT
    before=$(content)
    expect 6 timeout 60 "$SHERD_SERVER" --config "$conf"
    grep -qF "$1" "$err" || fail "it does not say '$1'"
    [ "$(content)" = "$before" ] || fail "the refused state_dir was changed"
    rm -rf "$state"
}

is_whole() {
    expect 0 sherd status --wait 60
    expect 0 sherd get fruit
    prints "$1"
}

echo '== the servers of a new cluster make their state_dir, which they may share'
cluster_up --nodes 3 --code 2+1 --store lmdb
stop_servers
rm -r "$cluster/keeper" "$cluster"/node-*.state
for number in 2 1 0; do
    sed -i "s|^state_dir.*|state_dir = \"$work/new/shared\"|" "$cluster/node-$number.conf"
    if [ $number = 0 ]; then set -- --init; else set --; fi
    serve "$cluster/node-$number.conf" "$@"
done
expect 0 sherd status --wait 60
expect 0 sherd set fruit fig
stop_all

echo '== one store of a shared state_dir is removed, and rebuilt'
mv "$work/new/shared/store-2" "$work/of-another-cluster"
for number in 2 1 0; do serve "$cluster/node-$number.conf"; done
is_whole fig
stop_all
cluster_down
rm -r "$work/cluster"

cluster_up --nodes 3 --code 2+1 --store lmdb
state=$cluster/node-2.state conf=$cluster/node-2.conf
expect 0 sherd set fruit apple
node kill 2
mv "$state" "$work/disk"

echo '== the disk is not mounted'
is_refused 'does not exist, and node 2 had a store'

echo "== another node's disk"
mkdir "$state"
cp -a "$cluster/node-1.state/store-1" "$state"
is_refused 'holds the store of node 1, but none of node 2'
mkdir "$state"
cp -a "$cluster/node-1.state/store-1" "$state/store-2"
is_refused 'the store is that of node 1'

echo "== another cluster's disk"
mkdir "$state"
cp -a "$work/of-another-cluster" "$state/store-2"
is_refused 'holds a store of another cluster'

echo '== a file format that is not known'
cp -a "$work/disk" "$state"
printf '\011' | dd of="$state/store-2/data" bs=1 seek=4 conv=notrunc status=none
is_refused 'has a file format'

echo '== an empty folder replaces the disk'
mkdir "$state"
serve "$conf"
is_whole apple
expect 0 sherd set fruit cherry
stop_all

echo '== the first disk comes back'
mv "$state" "$work/second"
mv "$work/disk" "$state"
serve "$conf"
file_says "$work/log" 'another store has taken the place'
is_whole cherry
stop_all

echo '== ... and the second, to a keeper that has restarted since'
node kill 0
node start 0
rm -r "$state"
mv "$work/second" "$state"
serve "$conf"
status_says '"id":2,[^}]*"state":"up"' --json
is_whole cherry
node kill 1
expect 0 sherd get fruit
prints cherry
stop_all
