#!/bin/sh
# config_limits.sh: limits, rates and the time of transactions take effect in running servers.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

held() { sherd -n hot du --json --timeout 5s | grep -o '"held_bytes":[0-9]*' | tail -n 1 | cut -d: -f2; }
MIB=1048576

mkdir "$work/files"
head -c $((120 * MIB)) /dev/urandom | split -b 64K - "$work/files/"
cluster_up --nodes 3 --code 2+1 --store disk --max-memory 256M

echo '== a lower max_memory makes a cache evict'
expect 0 sherd ns create hot --kind cache
fill_cache hot "$work/files"
[ "$(held)" -ge $((170 * MIB)) ] || fail "the cache holds only $(held)"
expect 0 sherd config set max_memory 64M
deadline=$(($(date +%s) + 60))
until [ "$(held)" -lt $((3 * 36 * MIB)) ]; do
    [ "$(date +%s)" -lt $deadline ] || fail "the cache still holds $(held)"
done
expect 0 sherd status --wait 30
[ "$(held)" -gt $((3 * 18 * MIB)) ] || fail "the cache has kept only $(held)"
expect 0 sherd -n hot set k v
expect 0 sherd ns drop hot --yes

echo '== the least max_memory can be taken back'
expect 0 sherd config set max_memory 1M
expect 0 sherd config unset max_memory

echo '== a lower max_disk refuses writes and loses nothing'
expect 0 sherd import "$work/files"
expect 0 sherd set aa --file "$work/files/aa"
expect 0 sherd config set max_disk 16M
expect 3 sherd set more --file "$work/files/aa";  says 'no room'
expect 0 sherd get aa --out "$work/aa"
cmp "$work/aa" "$work/files/aa" || fail "the value has changed"
expect 0 sherd config unset max_disk
expect 0 sherd set more --file "$work/files/aa"

echo '== a rebuild that would take hours ends when recovery_rate rises'
expect 0 sherd config set recovery_rate 4K
node wipe 2
node start 2
status_says learning
expect 5 sherd status --wait 5
expect 0 sherd config set recovery_rate 0
expect 0 sherd status --wait 90

echo '== transaction_timeout counts unless --timeout is given'
slow() { { echo 'set a 1'; sleep 1; printf 'set b 2\ncommit\n'; } | sherd txn "$@"; }
expect 0 sherd config set transaction_timeout 200ms
expect 5 slow
expect 1 sherd get a
expect 0 slow --timeout 30s
