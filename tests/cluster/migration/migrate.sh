#!/bin/sh
# migrate.sh: `sherd keeper migrate` moves a running cluster from its folder to etcd, where it fails
# over. A move that is refused changes nothing, and the servers finish one that a crash interrupts.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/etcd.sh
. "$(dirname "$0")/../harness/etcd.sh"

migrate() { sherd keeper migrate --dir "$cluster" --timeout 60s "$@"; }

# Prints the node of the keeper, once one works on etcd.
keeper_node() {
    until_it_prints '"moved":false' migrate --json
    sed 's/.*"node":\([0-9]*\).*/\1/' "$out"
}

# Adds 1 to a key until it is told to stop or the test ends. Each write has to succeed.
count() {
    while [ -f "$work/counting" ]; do
        "$sherd" incr counter --timeout 30s >>"$work/counted" || return 1
        sleep 0.1
    done
}

echo '== without etcd nothing moves'
cluster_up --nodes 4 --code 1+2 --secure
expect 0 sherd ns create before
expect 0 sherd user add reader --role reader --out "$work/reader"
expect 6 migrate
says 'send SIGHUP'
expect 2 migrate --etcd --etcd-urls http://127.0.0.1:1
expect 2 sherd keeper migrate --conf "$SHERD_CONF" --etcd
migrate --credential "$work/reader" >"$out" 2>"$err" && fail "a reader may migrate"
says "access denied"

echo '== it moves under load'
: >"$work/counting"
: >"$work/counted"
count &
counter=$!
file_says "$work/counted" 2
expect 0 migrate --etcd
prints "has moved to"
rm "$work/counting"
wait $counter || fail "a write failed during the move"
expect 0 sherd get counter
[ "$(cat "$out")" -eq "$(wc -l <"$work/counted")" ] || fail "the counter is $(cat "$out")"
[ -f "$cluster/keeper/map.moved" ] || fail "the folder's map is not set aside"
expect 0 migrate --etcd
prints "is already in"

echo '== it fails over without the folder'
rm -r "$cluster/keeper"
old=$(keeper_node) || exit 1
node kill "$old"
new=$(keeper_node) || exit 1
[ "$new" != "$old" ] || fail "node $old is still the keeper"
expect 0 sherd ns create after --timeout 60s
expect 0 sherd ns list
prints before
expect 0 sherd get counter --credential "$work/reader"

echo '== an etcd that is unreachable is refused'
cluster_down
rm -r "$work/cluster"
cluster_up --nodes 3 --code 1+2
etcd_up 1
etcd_kill 0
expect 6 migrate --etcd-urls "$etcd_urls"
says "has not moved"
expect 0 sherd ns create before --timeout 60s

echo '== the servers crash after the first step, and finish when they are back'
for number in 0 1 2; do node kill $number; done
cp "$cluster/keeper/map" "$work/map"
: >"$cluster/keeper/moved"
etcd_start 0
etcd_wait
expect 0 sherd cluster start --dir "$cluster"
keeper_node >/dev/null
cmp "$work/map" "$cluster/keeper/map.moved" || fail "the folder's map has changed"
expect 0 sherd ns create after --timeout 60s

echo '== after a crash before the last step, the newer map in etcd counts'
for number in 0 1 2; do node kill $number; done
mv "$cluster/keeper/map.moved" "$cluster/keeper/map"
expect 0 sherd cluster start --dir "$cluster"
keeper_node >/dev/null
[ ! -f "$cluster/keeper/map" ] || fail "the folder's map is not set aside"
expect 0 sherd ns list
prints before
prints after
