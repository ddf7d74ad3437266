#!/bin/sh
# wrong_shard.sh: a shard that is wrong and fits its CRC is read round and replaced, and no rebuild
# spreads it.
# shellcheck disable=SC2154,SC2034 # work, cluster, out, left_out and spoils_shards are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
spoils_shards=true

# Adding the polynomial of CRC-32C to five bytes, f1 76 ec 05 01, leaves a CRC as it is.
spoil_marks() {
    for file in "$cluster"/node-*.state/store-*/segment-*; do
        [ -f "$file" ] || continue
        grep -abo 'MARK-OF-THE-TEST' "$file" | while IFS=: read -r offset _; do
            printf '\274\067\276\116\054' | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
        done
    done
}

restart_spoiled() {
    stop_servers
    spoil_marks
    expect 0 sherd cluster up --dir "$cluster"
    expect 0 sherd status --wait 60
}

is_read() {
    expect 0 sherd -n tried get key
    cmp -s "$out" "$work/value" || fail "other bytes were read"
}

# Not each read needs the wrong shard: one that finds its node slow asks another.
status_after_a_read() { sherd -n tried get key >/dev/null && sherd status --wait 60; }

# The mark is in the first data shard, also where the value is packed.
{ printf MARK-OF-THE-TEST; head -c 3000 /dev/urandom; head -c 3000 /dev/zero; } >"$work/value"

for compress in none lz4; do
    cluster_up --nodes 6 --code 4+2 --store lmdb
    expect 0 sherd ns create tried --code 4+2 --compress $compress
    expect 0 sherd -n tried set key --file "$work/value"
    until_it_prints "6 of 6 shards held" sherd -n tried explain key
    parity_nodes=$(awk '$3 == "parity" { print $5 }' "$out")
    spoiled_node=$(awk '$3 == "data" { print $5; exit }' "$out")
    [ -n "$parity_nodes" ] || fail "explain names no parity"

    restart_spoiled
    is_read
    until_it_prints "node $spoiled_node had a wrong shard left out" status_after_a_read
    prints "the latest keys: key"
    [ "$(grep -c 'wrong shard' "$out")" -eq 1 ] || fail "others are blamed, too: $(cat "$out")"
    file_says "$cluster/node-$spoiled_node.log" "$left_out"

    # The four data shards alone give the value, once the wrong one is replaced.
    status_says '"repaired":[1-9]' --json
    for number in $parity_nodes; do node kill "$number"; done
    is_read
    for number in $parity_nodes; do node start "$number"; done

    # This time a rebuild is the first to meet it.
    restart_spoiled
    number=${parity_nodes%%[!0-9]*}
    node wipe "$number"
    node start "$number"
    file_says "$cluster/node-$number.log" "but not the checksum: trying others"
    expect 0 sherd status --wait 60
    is_read
    cluster_down
    rm -r "$work/cluster"
done

# With all its copies wrong a value is lost, and named; the rebuild goes on.
cluster_up --nodes 3 --code 1+2 --store lmdb
expect 0 sherd set hopeless --file "$work/value"
until_it_prints "3 of 3 shards held" sherd explain hopeless
restart_spoiled
node wipe 1
node start 1
file_says "$cluster/node-1.log" "set or delete it anew: namespace default, key hopeless"
expect 0 sherd status --wait 60
expect 7 sherd get hopeless
echo ok
