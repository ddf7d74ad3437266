#!/bin/sh
# cache_load.sh [SECONDS]: caches under a Zipf load (0.99) of 130 % of their memory, 64 MiB a server, ten
# minutes unless told, side by side: no server takes more than max_memory + 10 %; s3fifo has at
# least the hits of lru, and shedding parity more than both; in the end each shard that is held
# belongs to a value that can be read. Then a store that refuses writes, and larger values after
# smaller ones: the same bound holds.
set -u
build=${SHERD_BUILD:?names the build folder}
# shellcheck source=bench/local.sh
. bench/local.sh
# shellcheck disable=SC2154 # scratch, sherd and bench are local.sh's
trap 'for dir in "$scratch"/*/; do running=yes; cluster_down; done; finish' EXIT
limit_kib=$((64 * 1024 * 110 / 100))
values=42000 # of 4 KiB, 2+1: 250 MiB with all that goes with them
seconds=${1:-600}

load() {
    ended=$(($(date +%s) + seconds))
    code=0
    while [ "$(date +%s)" -lt $ended ] && [ -d "$dir" ]; do
        "$bench" run --dir "$dir" --ns cache -w c --fill --value 4KiB --records $values \
            --wanted zipfian --runs 20 --json >"$dir.load" || code=1
    done
    return $code
}

# The most that any server had, in KiB, until the load ends.
watch_memory() {
    most=0
    while kill -0 "$1" 2>/dev/null; do
        for pid in $(cat "$dir"/node-*.pid); do
            now=$(sed -n 's/^VmHWM:[^0-9]*\([0-9]*\).*/\1/p' "/proc/$pid/status" 2>/dev/null)
            [ "${now:-0}" -le "$most" ] || most=$now
        done
        sleep 1
    done
}

# Shards that all servers hold, and the values that can be read.
count_shards() {
    held=$("$sherd" status --dir "$dir" --json | grep -o '"keys":[0-9]*,"shards":[0-9]*' |
        awk -F: '{ sum += $3 } END { print sum }')
    keys=$("$sherd" --dir "$dir" -n cache scan --json | value_of count)
}

# Whether each value has its three shards; of one that was shed at least the two of its data.
are_whole() {
    count_shards
    if [ "$policy" = shed ]; then
        [ "$held" -ge $((2 * keys)) ] && [ "$held" -lt $((3 * keys)) ]
    else
        [ "$held" -eq $((3 * keys)) ]
    fi
}

measure() { # POLICY
    policy=$1 dir=$scratch/$1
    free_cluster_up --nodes 3 --code 2+1 --max-memory 64MiB
    kind="--evict $policy"
    [ "$policy" != shed ] || kind="--shed-parity on"
    # shellcheck disable=SC2086 # an option and its word
    "$sherd" --dir "$dir" ns create cache --kind cache $kind >/dev/null || exit 6
    load &
    watch_memory $!
    check "$policy: no operation failed" wait $!
    hits=$(value_of hits_percent <"$dir.load")
    echo "$policy: $hits % hits, $(value_of ops_s <"$dir.load") ops/s, at most $((most / 1024)) MiB a server"
    check "$policy: at most 70.4 MiB" [ "$most" -le $limit_kib ]
    for _ in $(seq 60); do
        ! are_whole || break
        sleep 1
    done
    check "$policy: $held shards of $keys values" are_whole
    cluster_down
    return $failed
}

pids=
for policy in s3fifo lru shed; do
    measure $policy &
    pids="$pids $!"
done
for pid in $pids; do wait "$pid" || failed=1; done
hits_of() { value_of hits_percent <"$scratch/$1.load"; }
s3fifo=$(hits_of s3fifo) lru=$(hits_of lru) shed=$(hits_of shed)
check "s3fifo $s3fifo % >= lru $lru %" awk "BEGIN { exit !($s3fifo >= $lru) }"
check "parity shed $shed % > $s3fifo %" awk "BEGIN { exit !($shed > $s3fifo) }"

dir=$scratch/flooded
free_cluster_up --nodes 6 --code 4+2 --max-memory 64MiB
"$bench" run --dir "$dir" -w write --records 100000000 --warmup 0 --duration 20s >/dev/null 2>&1 &
watch_memory $!
check "a store that refuses: $((most / 1024)) MiB a server, at most 70.4" [ "$most" -le $limit_kib ]
cluster_down

dir=$scratch/mixed
free_cluster_up --nodes 6 --code 4+2 --max-memory 64MiB
"$sherd" --dir "$dir" ns create cache --kind cache >/dev/null || exit 6
fill() { "$bench" run --dir "$dir" --ns cache -w write --warmup 0 --depth 4 "$@" >/dev/null; }
(fill --value 64KiB --records 3000 && fill --value 4MiB --records 100 --target 20) &
watch_memory $!
check "larger values after smaller ones: all are taken" wait $!
check "larger values: $((most / 1024)) MiB a server, at most 70.4" [ "$most" -le $limit_kib ]
exit $failed
