#!/bin/sh
# resident.sh: large values use the memory that small ones have left, though some of those
# stay. Many more such mixes: mixes.sh.
# shellcheck disable=SC2154 # sherd, bench and scratch are local.sh's
set -u
build=${SHERD_BUILD:?names the build folder}
# shellcheck source=bench/local.sh
. bench/local.sh
dir=$scratch/cluster

run() { "$bench" run --dir "$dir" --warmup 0 -w write "$@" >/dev/null || exit 1; }

free_cluster_up --nodes 3 --code 2+1 --max-memory 128MiB
"$sherd" --dir "$dir" ns create gone >/dev/null || exit 6
run --value 2KiB --records 14000 --depth 2 &
(run --value 2KiB --records 56000 --depth 8 --ns gone)
code=$?
wait $! && [ $code -eq 0 ] || exit 1
"$sherd" --dir "$dir" ns drop gone >/dev/null || exit 6
while "$sherd" --dir "$dir" status --json | grep -q '"keys":70000'; do sleep 0.1; done
run --value 1MiB --records 110 --depth 4 --target 100
run --value 2KiB --records 14000 -w read --wanted ordered --verify
for file in "$dir"/node-*.pid; do
    kib=$(awk '/^VmHWM/ { print $2 }' "/proc/$(cat "$file")/status")
    echo "$((kib / 1024)) MiB"
    [ "$kib" -le $((108 * 1024)) ] || exit 1 # 94 were seen, and 121 where nothing moves
done
