#!/bin/sh
# cache_quota.sh: a quota bounds a namespace, and nothing beside it. A store at its quota refuses
# new data, and a cache evicts its own values, in memory and on disk, also after a restart.
# shellcheck disable=SC2154 # work, out and cluster are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

count_keys() { # NAMESPACE [PREFIX]: sets $count
    expect 0 sherd -n "$@" --json
    count=$(sed -n 's/.*"count":\([0-9]*\).*/\1/p' "$out")
}

cluster_up --nodes 3 --code 2+1 --store disk --max-memory 128MiB
mkdir "$work/files"
head -c 4000000 /dev/urandom | split -b 50000 -a 2 - "$work/files/" # 80, of which 41 fit 2 MiB
head -c 3000000 /dev/urandom >"$work/three"

# ---- A store ----
expect 0 sherd ns create vault --quota 2MiB
expect 3 sherd -n vault import "$work/files"
count_keys vault scan
[ "$count" -ge 30 ] && [ "$count" -le 50 ] || fail "a store with a quota took $count values"
expect 0 sherd set beside --file "$work/three"
expect 0 sherd -n vault scan --limit 15
cp "$out" "$work/keys"
expect 0 sherd -n vault set "$(head -n 1 "$work/keys")" --file "$work/files/aa" # no new data
while read -r key; do expect 0 sherd -n vault del "$key"; done <"$work/keys"
expect 0 sherd -n vault set again --file "$work/files/aa"

# ---- Caches ----
expect 0 sherd ns create bystander --kind cache
expect 0 sherd -n bystander set cold x
for tier in memory disk; do
    expect 0 sherd ns create $tier --kind cache --tier $tier --quota 2MiB
    expect 0 sherd -n $tier import "$work/files" --prefix old/; prints "stored: 80 files"
    count_keys $tier scan
    [ "$count" -ge 15 ] && [ "$count" -le 50 ] || fail "the cache in $tier kept $count values"

    # A value that cannot fit costs no other its place. Earlier victims may still be going.
    before=$count
    expect 3 sherd -n $tier set three --file "$work/three"
    count_keys $tier scan
    [ $((2 * count)) -gt "$before" ] || fail "$count of $before values are left in $tier"
done
expect 0 sherd -n bystander get cold
expect 0 sherd get beside --out "$work/back"

# ---- A large value goes as a whole ----
head -c 9000000 /dev/urandom >"$work/nine"
cat "$work/nine" "$work/nine" "$work/nine" >"$work/huge"
expect 0 sherd ns create films --kind cache --quota 16MiB
expect 0 sherd -n films set first --file "$work/nine"
expect 3 sherd -n films set huge --file "$work/huge"
expect 0 sherd -n films exists first
expect 0 sherd -n films set second --file "$work/nine"
expect 1 sherd -n films exists first
expect 0 sherd -n films get second --out "$work/back"
cmp -s "$work/nine" "$work/back" || fail "a large value has changed"

# ---- What a cache on disk held before a restart can be evicted ----
for number in 0 1 2; do node kill $number; done
for number in 0 1 2; do node start $number; done
expect 0 sherd status --wait 30
count_keys disk scan old/
before=$count
[ "$before" -ge 15 ] || fail "only $before values have outlived the restart"
expect 0 sherd -n disk import "$work/files" --prefix new/; prints "stored: 80 files"
count_keys disk scan old/
[ $((2 * count)) -lt "$before" ] || fail "$count of $before old values have stayed"

# ---- Without a quota, it evicts when the disk is full, and leaves space for a store ----
stop_servers --purge
cluster_up --nodes 3 --code 2+1 --store disk --max-memory 128MiB --max-disk 24MiB
expect 0 sherd ns create disk --kind cache --tier disk
for round in $(seq 10); do
    expect 0 sherd -n disk import "$work/files" --prefix "$round/"; prints "stored: 80 files"
done
count_keys disk scan
[ "$count" -ge 200 ] && [ "$count" -lt 750 ] || fail "a full disk holds $count of 800 values"
expect 0 sherd set precious --file "$work/three"
echo ok
