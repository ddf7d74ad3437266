#!/bin/sh
# wrong_shard.sh: a shard that is wrong and fits its CRC is read round, and no rebuild spreads it.
# shellcheck disable=SC2154 # work, cluster and out are lib.sh's
set -u
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"
export XDG_STATE_HOME="$work/state"

node_of_slot() { sherd explain plain | awk -v slot="$1" '$1 == "slot" && $2 == slot { print $5 }'; }

# Adding the polynomial of CRC-32C to five bytes, f1 76 ec 05 01, leaves a CRC as it is.
spoil_marks() {
    for file in "$cluster"/node-*.state/store-*/data; do
        for offset in $(grep -abo 'MARK-OF-THE-TEST' "$file" | cut -d: -f1); do
            printf '\274\067\276\116\054' | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
        done
    done
}

is_read() { # OPTION... KEY
    expect 0 sherd "$@"
    cmp -s "$out" "$work/value" || fail "other bytes: $*"
}

both_are_read() { is_read get plain && is_read -n packed get key; }

{ printf MARK-OF-THE-TEST; head -c 3000 /dev/urandom; head -c 3000 /dev/zero; } >"$work/value"
cluster_up --nodes 6 --code 4+2 --store lmdb
expect 0 sherd ns create packed --code 4+2 --compress lz4
expect 0 sherd set plain --file "$work/value"
expect 0 sherd -n packed set key --file "$work/value"
until_it_prints "6 of 6 shards held" sherd explain plain
until_it_prints "6 of 6 shards held" sherd -n packed explain key
parity="$(node_of_slot 4) $(node_of_slot 5)"

stop_servers
spoil_marks
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd status --wait 60
both_are_read

for number in $parity; do
    node wipe "$number"
    node start "$number"
    expect 0 sherd status --wait 60
    grep -q 'but not the checksum: trying others' "$cluster/node-$number.log" ||
        fail "node $number met no wrong shard"
done
both_are_read
echo ok
