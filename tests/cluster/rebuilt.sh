#!/bin/sh
# rebuilt.sh: a learner that is rebuilt restarts before it is admitted, and two more stores are lost.
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"

cluster_up --nodes 6 --code 4+2 --store lmdb
keeper_waits 600000
mkdir "$work/files"
for i in $(seq 40); do head -c 50000 /dev/urandom >"$work/files/$i"; done
for i in $(seq 40); do
    until_it_prints '6 of 6 shards held' sherd set "key$i" --file "$work/files/$i" --timeout 30000
done

echo '== node 3 becomes a learner, and is rebuilt while the keeper is away'
echo 'recovery_rate = "1"' >>"$cluster/node-3.conf"
node wipe 3
: >"$cluster/node-3.log"
node start 3
file_says "$cluster/node-3.log" 'map 2, live 2'
node kill 0
node kill 3
sed -i '/^recovery_rate/d' "$cluster/node-3.conf"
node start 3
file_says "$cluster/node-3.log" 'rebuild: '
sherd status --timeout 3000 >"$out" 2>&1 # whatever node 3 answers, it has synced before

echo '== it counts after a restart'
node kill 3
for lost in 4 5; do node wipe $lost; done
for next in 3 4 5 0; do node start $next; done
expect 0 sherd status --wait 60
for i in $(seq 40); do
    expect 0 sherd get "key$i" --out "$work/back" --timeout 30000
    cmp "$work/back" "$work/files/$i" || fail "key$i has changed"
done
