#!/bin/sh
# summaries.sh disk|memory: after a restart, a node lists no partition on which the voters agree, and
# still gets every write that it missed, also if no other node remembers to repair it.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/restart/images.sh
. "$(dirname "$0")/../images.sh"

start_all() {
    for number in 0 1 2 3 4 5; do : >"$(log $number)"; done
    expect 0 sherd cluster start --dir "$cluster"
    settle
}

keys_listed() {
    file_says "$(log "$1")" 'catch-up: '
    awk '/ catch-up: / { keys += $(NF - 3) } END { print keys + 0 }' "$(log "$1")"
}

cluster_up --store "$1" --nodes 6 --code 4+2
# shellcheck disable=SC2046 # a list of words
expect 0 sherd mset --timeout 30000 $(seq -f 'key%.0f old' 1 1000)
settle

echo '== nothing was missed'
stop_nodes 0 1 2 3 4 5
start_all
for number in 0 1 2 3 4 5; do
    # A node that is not confirmed yet gives no summary, and may be by the time that it is listed.
    [ "$(keys_listed $number)" -lt 250 ] || fail "node $number has listed the keys"
done

echo '== one node missed a new key, a change and a delete'
stop_nodes 5
expect 0 sherd mset --timeout 30000 fresh new key1 new
expect 0 sherd del key2 --timeout 30000
stop_nodes 0 1 2 3 4
start_all
for key in fresh key1; do
    expect 0 sherd explain $key
    prints '6 of 6 shards held'
done
was_not_rebuilt 5
node kill 0
node kill 1
for key in fresh key1; do
    expect 0 sherd get $key --timeout 30000
    prints new
done
expect 1 sherd get key2 --timeout 30000
