#!/bin/sh
# stand_in.sh: two copies on three nodes take writes while one node restarts. The third node gets only
# those writes, and a disk may be lost meanwhile.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

mkdir "$work/old" "$work/new" "$work/newer"
for i in $(seq 300); do printf '%02000d' "$i" >"$work/old/$i"; done
for i in $(seq 30); do echo "$i" | tee "$work/new/$i" >"$work/newer/$i"; done
head -c 6000000 /dev/urandom >"$work/newer/large"
cd "$work" || exit 2

# Prints the number of keys on all nodes that answer.
copies() {
    sherd status --json | python3 -c '
import json, sys
print(sum(node["stats"]["store"]["keys"] for node in json.load(sys.stdin)["nodes"] if node.get("stats")))'
}

cluster_up --nodes 3 --code 1+1 --store disk
expect 0 sherd import old
expect 0 sherd status --wait 60

echo '== a reboot moves no data'
node kill 2
before=$(copies)
expect 0 sherd import new --timeout 10000
for i in $(seq 30); do
    expect 0 sherd where "new/$i";         prints '2 of 2 shards held'
done
expect 5 sherd status;                     prints 'Writes:  Work.'; prints 'Reads:   Work.'
expect 0 sherd verify old
[ "$(copies)" -eq $((before + 60)) ] || fail "there were $before copies, and are $(copies)"
node start 2
expect 0 sherd status --wait 60
! grep 'rebuild: ' "$cluster"/node-*.log || fail "a reboot has moved data"
node kill 0
node kill 1
node start 1
expect 0 sherd verify new --timeout 10000
node start 0
expect 0 sherd status --wait 60

echo '== another node loses its disk meanwhile'
node kill 2
expect 0 sherd import newer --timeout 10000
expect 0 sherd del old/1 --timeout 10000
expect 0 sherd incr counter --timeout 10000; prints 1
mv old/1 deleted
node kill 1
node wipe 1
status_says 'cannot be read'
node start 2
node start 1
expect 0 sherd status --wait 60
for name in old new newer; do expect 0 sherd verify $name; done
expect 1 sherd get old/1
expect 0 sherd get counter;                prints 1
