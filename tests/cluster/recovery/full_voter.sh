#!/bin/sh
# full_voter.sh: one node stays full and misses values; the others lose their state, one at a time.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 6 --code 4+2
restart_with_memory 5 64MiB
expect 0 sherd status --wait 60
until_it_prints '6 of 6 shards held' sherd set key precious --timeout 30000
head -c 1000000 /dev/urandom >"$work/value"
for i in $(seq 300); do expect 0 sherd set "key$i" --file "$work/value" --timeout 30000; done
prints '5 of 6 shards held'

for lost in 1 2 3 4 0; do
    replace_node $lost
    status_says '"learning":0,"vacant":0,"lost":0,"open_epochs_max":1}' --json
done
expect 0 sherd get key
prints precious
for i in $(seq 300); do
    expect 0 sherd get "key$i" --out "$work/back" --timeout 30000
    cmp "$work/back" "$work/value" || fail "key$i has changed"
done
