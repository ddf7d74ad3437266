#!/bin/sh
# rebuilt.sh: a learner that is rebuilt restarts before it is admitted, and two more stores are lost.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

store() { # FIRST LAST SHARDS
    for i in $(seq "$1" "$2"); do
        head -c 50000 /dev/urandom >"$work/$i"
        until_it_prints "$3 of 6 shards held" sherd set "key$i" --file "$work/$i" --timeout 30000
    done
}

rebuild_without_keeper() {
    node kill 0
    : >"$cluster/node-3.log"
    node start 3
    file_says "$cluster/node-3.log" 'rebuild: '
    status_says 'is being rebuilt' --timeout 3000 # and whatever node 3 answers, it has synced before
    node kill 3
}

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
keeper_waits 600000
store 1 30 6

echo '== node 3 becomes a learner, and is rebuilt'
echo 'recovery_rate = "1"' >>"$cluster/node-3.conf"
node wipe 3
: >"$cluster/node-3.log"
node start 3
# A node that has not heard this when the keeper goes waits for the next keeper.
for number in 1 2 3 4 5; do file_says "$cluster/node-$number.log" 'map 2, live 2'; done
node kill 3
sed -i '/^recovery_rate/d' "$cluster/node-3.conf"
rebuild_without_keeper

echo '== after a restart it fetches what it missed'
node start 0
store 21 40 5
rebuild_without_keeper

echo '== ... and counts where it cannot'
for lost in 4 5; do node wipe $lost; done
for next in 3 4 5 0; do node start $next; done
expect 0 sherd status --wait 60
for i in $(seq 40); do
    expect 0 sherd get "key$i" --out "$work/back" --timeout 30000
    cmp "$work/back" "$work/$i" || fail "key$i has changed"
done
