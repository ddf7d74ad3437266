#!/bin/sh
# mixes.sh [CODE MIB]: no server takes more than max_memory + 10 %, whatever sizes follow each other
# or come together, in a cache and in a store, also while a node pauses or is rebuilt. More is
# written than fits, so some of it is refused, but never all.
# shellcheck disable=SC2154 # sherd, bench and scratch are local.sh's
set -u
build=${SHERD_BUILD:?names the build folder}
# shellcheck source=bench/local.sh
. bench/local.sh
code=${1:-4+2} mib=${2:-64}
failed=0

begin() { # KIND
    cluster_down
    dir=$(mktemp -d "$scratch/XXXXXX")
    free_cluster_up --nodes 6 --code "$code" --max-memory "${mib}MiB"
    "$sherd" --dir "$dir" ns create mixed --kind "$1" >/dev/null || exit 6
    echo "a $1, $code, $mib MiB a server"
}

run() { # SIZE RECORDS OPTION...
    size=$1 records=$2
    shift 2
    "$bench" run --dir "$dir" --ns mixed --json --warmup 0 --duration 4s -w write \
        --value "$size" --records $((records * mib / 64)) "$@" 2>/dev/null | tail -n 1 >>"$dir/runs"
}

sum_of() { value_of "$1" <"$dir/runs" | awk '{ sum += $1 } END { printf "%.0f", sum }'; }

judge() { # TEXT: what has run since the last time
    most=0 verdict=ok
    for file in "$dir"/node-*.pid; do
        process=/proc/$(cat "$file")
        kib=$(awk '/^VmHWM/ { print $2 }' "$process/status") || exit 1
        [ "$kib" -le "$most" ] || most=$kib
        echo 5 >"$process/clear_refs" # the peak begins anew
    done
    if [ "$most" -gt $((mib * 1024 * 110 / 100)) ] || [ "$(sum_of ops_s)" -eq 0 ]; then
        verdict=FAILED failed=1
    fi
    echo "  $verdict: $1: $((most / 1024)) MiB; $(sum_of ops_s) a second, $(sum_of failed) failed"
    rm "$dir/runs"
}

step() {
    run "$@"
    judge "$*"
}

begin cache
step 1KiB 85000
step 4MiB 200 --depth 8
step 4MiB 200
step 4MiB 200 --depth 4 --clients 8
step 4MiB 200 --depth 1 --clients 32
step 256KiB 5000 --depth 16 --clients 64
step 4MiB 200 --at 20% pause:2:1s

begin cache
step 4MiB 200 --depth 4 --at 30% start-empty:3
step 1MiB 800
step 100KiB 4000
step 190KiB 2000 -w c --fill --wanted zipfian --depth 512 --clients 4
step 190KiB 400 -w c --fill --wanted zipfian --depth 32 --clients 256 --timeout 20000
step 64KiB 4000 -w b --fill --wanted zipfian --clients 8
step 4KiB 40000 -w b --fill --wanted zipfian
run 100 20000 &
run 20KiB 4000 &
run 3MiB 100 --depth 4
wait
judge "100, 20KiB and 3MiB at once"

begin store
"$sherd" --dir "$dir" ns create gone >/dev/null || exit 6
run 4KiB $((1000 * ${code%+*})) --depth 4 &
run 4KiB $((5000 * ${code%+*})) --depth 20 --ns gone
wait
"$sherd" --dir "$dir" ns drop gone >/dev/null || exit 6
judge "4KiB, of which every sixth stays"
step 4MiB 200 --depth 2
step 4MiB 2 -w read --clients 8 --depth 8 --at 10% start-empty:3
# The run has waited for that. Healthy it is not: it is full.
"$sherd" status --dir "$dir" | grep "^partitions" | grep " 0 degraded, 0 learning, 0 unclean, 0 lost" || failed=1
exit $failed
