#!/bin/sh
# confirmation.sh: a restarted store serves only after the keeper or enough other nodes have
# confirmed its generation, also when the keeper is down or has missed some (PROTOCOL 7.13).
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

generation_of() { # NODE, as the keeper has heard it
    sherd status --json | grep -o '"serial":[0-9]*' | sed -n "$(($1 + 1))s/.*://p"
}

reads() { # VALUE
    expect 0 sherd get fruit --timeout 30000
    prints "$1"
}

await_end_of_copy() {
    while "$sherd" cluster list --dir "$cluster" | awk '$2 == 1' | grep -q ' pid '; do sleep 0.1; done
}

does_not_answer() {
    status_says 'node 1 waits until'
    expect 5 sherd get fruit --timeout 1500
}

echo "== 4+2: a node restarts while the keeper's node is down"
cluster_up --nodes 6 --code 4+2 --store lmdb
expect 0 sherd set fruit apple
node kill 0
node kill 3
node start 3
expect 0 sherd set fruit cherry --timeout 30000

echo '== ... and so do all of them'
for number in 1 2 3 4 5; do node kill $number; done
for number in 1 2 3 4 5; do node start $number; done
reads cherry

echo "== ... and the keeper's folder is lost"
rm -r "$cluster/keeper"
node start 0
expect 0 sherd status --wait 60
reads cherry
cluster_down
rm -r "$work/cluster"

echo '== 1+2: the keeper confirms a store that it has followed'
cluster_up --nodes 3 --code 1+2 --store lmdb
expect 0 sherd set fruit apple
until [ "$(generation_of 1)" -gt 1 ]; do sleep 0.1; done
node kill 2
node kill 1
node start 1
reads apple
node start 2
expect 0 sherd status --wait 60

echo '== only nodes 1 and 2 see a write; then node 1 is put back to the time before it'
node kill 0
sleep 1.5 # a copy that lacks only the last second is not noticed
cp -a "$cluster/node-1.state" "$work/old"
expect 0 sherd set fruit cherry
sleep 1.5
node kill 1
node kill 2
rm -r "$cluster/node-1.state"
mv "$work/old" "$cluster/node-1.state"

echo '== the keeper was down meanwhile, and its word is not enough'
node start 0
node start 1
does_not_answer

echo '== node 2 has kept the newer generation on its disk'
keeper=$("$sherd" cluster list --dir "$cluster" | awk '$2 == 0 { print $NF }')
kill -STOP "$keeper" # node 2 waits for the keeper before it asks, so node 1 asks first
node start 2
file_says "$cluster/node-1.log" 'is an old copy'
kill -CONT "$keeper"
reads cherry

echo '== the old copy ends after it has been a witness for node 2'
await_end_of_copy

echo '== after a power cut, two of three copies are enough'
stop_servers --purge
rm -rf "$cluster"
cluster_up --nodes 3 --code 1+2 --store lmdb
expect 0 sherd set fruit plum
for number in 0 1 2; do node kill $number; done
node start 0
node start 1
expect 0 sherd get fruit --timeout 10000
expect 0 sherd set fruit pear --timeout 10000

echo '== a copy is noticed though its file spells the endpoint differently'
node start 2
expect 0 sherd status --wait 60
node kill 1
cp -a "$cluster/node-1.state" "$work/spelt"
sed '/^node 1 /s/127.0.0.1/localhost/' "$cluster/cluster.conf" >"$cluster/spelt.conf"
sed -i 's/cluster\.conf/spelt.conf/' "$cluster/node-1.conf"
grep -q spelt "$cluster/node-1.conf" || fail "its file includes no other"
node start 1
for _ in 1 2 3; do
    expect 0 sherd set fruit quince --timeout 10000
    sleep 1.1 # a generation lasts a second
done
node kill 1
rm -r "$cluster/node-1.state"
mv "$work/spelt" "$cluster/node-1.state"
: >"$cluster/node-1.log"
sherd cluster start 1 --dir "$cluster" >/dev/null 2>&1
file_says "$cluster/node-1.log" 'is an old copy'
await_end_of_copy
