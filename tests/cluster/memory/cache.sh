#!/bin/sh
# cache.sh: a cache namespace makes room for what comes, whole values at a time; a store refuses.
# shellcheck disable=SC2154 # work, out and cluster are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

number() { sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p" "$out"; }

cluster_up --nodes 3 --code 2+1 --max-memory 16MiB
mkdir "$work/files"
head -c 26000000 /dev/urandom | split -b 100000 -a 2 - "$work/files/"

# ---- Twice as much as there is room for ----
for policy in s3fifo lru sieve; do
    expect 0 sherd ns create $policy --kind cache --evict $policy; prints cache
    fill_cache $policy "$work/files"; prints "stored: 260 files"
    expect 0 sherd -n $policy scan --json
    kept=$(number count)
    [ "$kept" -gt 30 ] && [ "$kept" -lt 260 ] || fail "$policy kept $kept of 260"
    expect 0 sherd ns drop $policy
done

# ---- Parity goes first, and comes back ----
# Keys whose value has less than all its shards, of the first of them all.
shed_count() {
    count=0
    expect 0 sherd -n shy scan --limit 24
    cp "$out" "$work/keys"
    while read -r key; do
        expect 0 sherd -n shy explain "$key" --json
        ! grep -q '"shed"' "$out" || count=$((count + 1))
    done <"$work/keys"
}
expect 0 sherd ns create shy --kind cache --evict lru --shed-parity on; prints "cache, lru, sheds"
# A few at a time: parity takes a moment to go, and a burst that does not wait for it evicts values.
fit_whole=$((7 * 1024 * 1024 / 50000)) # what a node leaves to values, by the size of a shard
find "$work/files" -type f | split -l 10 - "$work/few."
for few in "$work"/few.* "$work"/few.*; do
    expect 0 sherd -n shy import --list "$few"
    expect 0 sherd -n shy scan --json
    kept=$(number count)
    [ "$kept" -le $fit_whole ] || break
    [ "$kept" -lt 100 ] || sleep 0.5
done
[ "$kept" -gt $fit_whole ] || fail "kept $kept without parity, though $fit_whole fit with it"
shed_count
[ $count -gt 0 ] || fail "no parity went"
expect 0 sherd -n shy scan
cp "$out" "$work/keys"
head -n 110 "$work/keys" >"$work/some"
while read -r key; do expect 0 sherd -n shy del "$key"; done <"$work/some"
for _ in $(seq 40); do
    shed_count
    [ $count -gt 0 ] || break
    sleep 0.5
done
[ $count -eq 0 ] || fail "the parity of $count values did not come back"
expect 0 sherd ns drop shy

# ---- What is read stays ----
expect 0 sherd ns create warm --kind cache
expect 0 sherd -n warm set dear "$(seq 1000)"
for _ in 1 2 3 4; do expect 0 sherd -n warm get dear; done # two must count; a slow node is passed over
fill_cache warm "$work/files"
expect 0 sherd -n warm get dear
expect 0 sherd ns drop warm

# ---- What has expired goes before what has not, though that is older and never read ----
expect 0 sherd ns create brief --kind cache
find "$work/files" -type f | head -n 40 >"$work/forty"
expect 0 sherd -n brief import --list "$work/forty" --prefix lasting/
for round in 1 2 3 4; do
    expect 0 sherd -n brief import --list "$work/forty" --prefix $round/ --ttl 1
    expect 0 sherd -n brief set clock x --ttl 2 # by then their second of grace is over
    until_it_prints '"count":0' sherd -n brief scan clock --json
done
expect 0 sherd -n brief scan lasting/ --json; prints '"count":40'
expect 0 sherd ns drop brief

# ---- A large value goes as a whole ----
# Not beside `dear`: a chunk takes so much of this room that all other values may go with it.
expect 0 sherd ns create reel --kind cache
head -c 5000000 /dev/urandom >"$work/film"
expect 0 sherd -n reel set film --file "$work/film"
fill_cache reel "$work/files"
expect 1 sherd -n reel get film --out "$work/back" # no loss, but a miss
expect 1 sherd -n reel exists film
expect 0 sherd status --wait 30;              prints "healthy"
expect 0 sherd ns drop reel

# ---- What has expired makes room, too ----
expect 0 sherd ns create stale --kind cache --default-ttl 1
fill_cache stale "$work/files"
until_it_prints '"count":0' sherd -n stale scan --json
fill_cache stale "$work/files"
expect 0 sherd ns drop stale

# ---- What a large value took that found no room is free at once ----
head -c 26000000 /dev/urandom | cat - "$work/film" "$work/film" "$work/film" >"$work/big"
expect 3 sherd set big --file "$work/big"
expect 0 sherd set small --file "$work/files/aa"
expect 0 sherd del small

# ---- A store keeps what it has ----
expect 3 sherd import "$work/files" --json --timeout 5000
stored=$(number stored)
[ "$stored" -gt 30 ] || fail "a store took only $stored of 260"
expect 0 sherd scan --json
[ "$(number count)" -ge "$stored" ] || fail "a store lost something: $stored were stored"

# ---- One server has less room than the others; a third of the files would fill it with parity ----
cluster_up --nodes 3 --code 2+1 --max-memory 128MiB
restart_with_memory 1 16MiB
expect 0 sherd status --wait 60
expect 0 sherd ns create uneven --kind cache
head -c 40000000 /dev/urandom | split -b 100000 -a 2 - "$work/files/more"
fill_cache uneven "$work/files"; prints "stored: 660 files"
echo ok
