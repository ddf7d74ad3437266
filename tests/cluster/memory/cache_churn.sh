#!/bin/sh
# cache_churn.sh [SECONDS]: unthrottled new keys into a cache on six servers of 64 MiB, at 50 B,
# 1 KiB and 64 KiB, for ten minutes each unless told. No write fails, neither in the cache nor in a
# store beside it, and no server takes more than max_memory + 10 %. A server is killed halfway, and
# writes succeed again within seconds.
# shellcheck disable=SC2154 # scratch, sherd, bench and failed are local.sh's
set -u
build=${SHERD_BUILD:?names the build folder}
# shellcheck source=bench/local.sh
. bench/local.sh
seconds=${1:-600}
limit_kib=$((64 * 1024 * 110 / 100))
recovery_s=10 # the keeper waits three seconds, and a write that began before may take five
before_s=$((seconds / 2))
after_s=$((before_s > recovery_s + 3 ? before_s : recovery_s + 3))

flood() { # SECONDS KEY_BYTES: another length gives other keys
    "$bench" run --dir "$dir" --ns cache -w write --value "$size" --key "$2" --clients 2 \
        --records 1000000000 --warmup 0 --duration "$1s" --csv "$dir.csv" --json >"$dir.json"
}

summary() { echo "$(value_of ops_s <"$dir.json") writes/s, $(grep -o '"failures":{[^}]*}' "$dir.json")"; }

write_beside() {
    "$bench" run --dir "$dir" -w write --value 4KiB --records 50 --depth 1 --target 50 --warmup 0 \
        --duration "${before_s}s" >/dev/null
}

# The most that any running server has had, in KiB, if that is above $most.
note_memory() {
    for file in "$dir"/node-*.pid; do
        now=$(sed -n 's/^VmHWM:[^0-9]*\([0-9]*\).*/\1/p' "/proc/$(cat "$file")/status" 2>/dev/null)
        [ "${now:-0}" -le "$most" ] || most=$now
    done
}

# The last second of the flood in which no write succeeded, or a tenth failed. A few writes may end
# UNCERTAIN whenever the keeper begins an epoch without the dead server.
last_bad_second() {
    awk -F, 'NR > 1 && $2 <= end && ($3 == 0 || 10 * $7 > $3) { last = $2 } END { printf "%d\n", last }' \
        end="$after_s" "$dir.csv"
}

for size in 50 1KiB 64KiB; do
    echo "values of $size"
    dir=$scratch/$size most=0
    free_cluster_up --nodes 6 --code 4+2 --max-memory 64MiB
    "$sherd" --dir "$dir" ns create cache --kind cache >/dev/null || exit 6

    write_beside &
    beside=$!
    flood "$before_s" 32
    code=$?
    check "no write fails: $(summary)" [ $code -eq 0 ]
    check "no write fails in a store beside it" wait $beside
    note_memory

    "$sherd" cluster kill 3 --dir "$dir" >/dev/null || exit 6
    flood "$after_s" 33
    check "without a server, writes fail for $(last_bad_second) s: $(summary)" \
        [ "$(last_bad_second)" -le $recovery_s ]
    check "none is refused for lack of space" [ -z "$(value_of FULL <"$dir.json")" ]
    note_memory
    check "at most $((most / 1024)) MiB a server, of 70.4" [ "$most" -le $limit_kib ]
    evicted=$("$sherd" status --dir "$dir" --json | grep -o '"evicted":[0-9]*' |
        awk -F: '{ sum += $2 } END { printf "%d\n", sum }')
    check "$evicted values were evicted" [ "$evicted" -gt 0 ]
    cluster_down
done
exit $failed
