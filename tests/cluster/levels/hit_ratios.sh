#!/bin/sh
# hit_ratios.sh: the eviction policies on both tiers, under a Zipf load of which a tenth fits.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

caches='memory-s3fifo memory-sieve memory-lru memory-lfu memory-fifo disk-lru disk-lfu disk-fifo'
hits() { cat "$work/$1.hits"; }

cluster_up --nodes 1 --code 1+0 --store disk
for ns in $caches; do
    expect 0 sherd ns create "$ns" --kind cache --tier "${ns%-*}" --evict "${ns#*-}" \
        --quota 4MiB --code 1+0
done
for ns in $caches; do
    "$SHERD_BUILD/tests/zipf_reader" "$SHERD_CONF" "$ns" 15000 >"$work/$ns.hits" &
done
wait
for ns in $caches; do
    [ -s "$work/$ns.hits" ] || fail "the reader of $ns has failed"
    echo "$ns: $(hits "$ns") hits in 1000 reads"
done
for tier in memory disk; do
    fifo=$(hits $tier-fifo)
    [ "$fifo" -gt 500 ] || fail "$tier: fifo has too few hits"
    [ "$(hits $tier-lru)" -gt "$fifo" ] || fail "$tier: lru is no better than fifo"
    [ "$(hits $tier-lfu)" -gt $((fifo + 40)) ] || fail "$tier: lfu is hardly better than fifo"
done
