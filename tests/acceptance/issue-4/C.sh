#!/bin/sh
# C.sh: with sync = always, writes that share a sync (64 of 4 KiB under 4+2: shards of 1 KiB) come at
# 20 times the rate of a sync for each, in one store on one disk in one run. Needs a quiet machine.
# Beside it, not judged, what a client sees of six servers that share this disk and the processors.
# preset: release
# shellcheck disable=SC2154 # bench and scratch are local.sh's
set -u
build=${SHERD_BUILD:?names the build folder}
# shellcheck source=bench/local.sh
. bench/local.sh

figures=$("$build/bench/sherd-bench-store" --depth 64 --size 1024 --seconds 5 --runs 5 "$scratch") ||
    exit 1
echo "$figures"

rate() { # OPTION...: writes a second
    "$bench" run --dir "$dir" -w write --value 4KiB --warmup 0 --json "$@" | value_of ops_s
}

ratios() { # TEXT OPTION...: keys of another length are other keys
    text=$1
    shift
    for length in 16 18 20 22 24; do
        echo "$(rate --depth 1 --records 500 --key $((length + 1)) "$@")" \
            "$(rate --depth 64 --records 15000 --key $length "$@")"
    done | awk '{ printf "%.1f times: %.0f and %.0f a second\n", $2 / $1, $1, $2 }' | sort -n |
        sed -n "3s/^/six servers, $text, the median of five: /p"
}

dir=$scratch/cluster
cluster_up --nodes 6 --code 4+2 --store lmdb
ratios "new keys"
ratios "over others at random" --wanted uniform
echo "$figures" | awk '$1 == "ratio" { ratio = $2 } END { exit !(ratio >= 20) }'
