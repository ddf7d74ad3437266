#!/bin/sh
# tiers.sh: servers on disk keep a cache in memory. It evicts, leaves the disk alone, and is rebuilt
# after a crash. Neither tier stops the other when it is full or fails.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

has() { # NAMESPACE KEY VALUE
    expect 0 sherd -n "$1" get "$2" --timeout 30000
    prints "$3"
}

SHERD_SERVER=$(faulty "$SHERD_SERVER")
cluster_up --nodes 3 --code 2+1 --store lmdb --max-memory 32MiB
expect 0 sherd ns create hot --kind cache
expect 0 sherd set fruit apple
mkdir "$work/files"
head -c 50000000 /dev/urandom | split -b 200000 -a 2 - "$work/files/"

echo '== the cache evicts, and nothing of it reaches the disk'
fill_cache hot "$work/files"
expect 0 sherd -n hot scan
kept=$(wc -l <"$out")
[ "$kept" -gt 20 ] && [ "$kept" -lt 250 ] || fail "the cache kept $kept of 250"
[ "$(cat "$cluster"/node-1.state/store-1/segment-* | wc -c)" -lt 3000000 ] || fail "the cache is on disk"
expect 0 sherd ns drop hot

echo '== a full memory does not stop the disk'
expect 0 sherd ns create fast --kind store --tier memory
expect 3 sherd -n fast import "$work/files"
expect 0 sherd set blob --file "$work/files/aa"
expect 0 sherd ns drop fast

echo '== a failing disk does not stop the memory'
expect 0 sherd ns create hot --kind cache
expect 0 sherd -n hot set herb mint
echo EIO >"$work/fault"
! sherd set berry currant --timeout 500 2>"$err" || fail "the disks do not fail"
has hot herb mint
expect 0 sherd -n hot set herb sage
has hot herb sage
rm "$work/fault"
expect 0 sherd status --wait 60

echo '== a node restarts: its part of the cache is rebuilt'
node kill 2
node start 2
file_says "$cluster/node-2.log" 'rebuild: '
expect 0 sherd status --wait 60
node kill 1
has hot herb sage
has default fruit apple

echo '== all restart without their images: the disk goes on, and the cache begins empty'
stop_servers
rm "$cluster"/node-*.state/image-*
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd status --wait 60
has default fruit apple
expect 1 sherd -n hot get herb
expect 0 sherd -n hot set herb dill
has hot herb dill
