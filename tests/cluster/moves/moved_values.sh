#!/bin/sh
# moved_values - what a node does with values by itself goes on at their new holder: the chunks of a
# large value are read and freed, values expire, and a cache evicts. Every slot moves, at 1+0.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

# Succeeds if the expression holds for the store of node 1, which is s.
store_has() {
    sherd status --json | python3 -c "
import json, sys
s = next(n for n in json.load(sys.stdin)['nodes'] if 'stats' in n and n['stats']['node'] == 1)
s = s['stats']['store']
sys.exit(not ($1))"
}

cluster_up --nodes 1 --code 1+0 --store disk
head -c 10000000 /dev/urandom >"$work/large"
expect 0 sherd set large --file "$work/large"
expect 0 sherd ns create cache --kind cache --quota 4MiB
for round in old new; do
    mkdir "$work/$round"
    head -c 3000000 /dev/urandom | split -b 10000 -a 3 - "$work/$round/$round-"
done
fill_cache cache "$work/old"
expect 0 sherd set brief value --ttl 30s
expect 0 sherd cluster add --dir "$cluster"
expect 0 sherd node drain 0

echo "== the large value"
expect 0 sherd get large
cmp "$out" "$work/large" || fail "the large value has changed"
expect 0 sherd del large

echo "== the cache"
expect 0 sherd -n cache verify "$work/old"
fill_cache cache "$work/new"
expect 0 sherd -n cache scan old-
[ "$(wc -l <"$out")" -lt 300 ] || fail "no moved value was evicted"

echo "== the chunks and the expired value are freed"
expect 0 sherd ns drop cache --yes
until_it_works store_has 's["shard_bytes"] == 0'
