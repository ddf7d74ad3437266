#!/bin/sh
# hit_ratios.sh: the eviction policies on both tiers, under a Zipf load of which a tenth fits.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

measure() { # TIER POLICY; sets $hits
    expect 0 sherd ns create "$1-$2" --kind cache --tier "$1" --evict "$2" --quota 4MiB --code 1+0
    expect 0 "$SHERD_BUILD/tests/zipf_reader" "$SHERD_CONF" "$1-$2" 15000
    hits=$(cat "$out")
    echo "$1 $2: $hits hits in 1000 reads"
}

cluster_up --nodes 1 --code 1+0 --store disk
for tier in memory disk; do
    measure $tier fifo
    fifo=$hits
    measure $tier lru
    lru=$hits
    measure $tier lfu
    [ "$fifo" -gt 500 ] && [ "$lru" -gt "$fifo" ] && [ "$hits" -gt $((fifo + 40)) ] ||
        fail "$tier: fifo $fifo, lru $lru, lfu $hits"
done
measure memory s3fifo
measure memory sieve
