#!/bin/sh
# A.sh: tests/run.sh, from a fresh clone each time, passes five times in a row on two cores, nothing
# skipped, in less than twelve minutes each. RUNS=1 in the environment tries once.
# preset: release
set -u
runs=${RUNS:-5}
clone=$(mktemp -d) || exit 2
trap 'rm -rf "$clone"' EXIT

for run in $(seq "$runs"); do
    rm -rf "$clone/sherd"
    git clone -q . "$clone/sherd" || exit 1
    began=$(date +%s)
    if ! JOBS=2 taskset -c 0,1 "$clone/sherd/tests/run.sh" >"$clone/log" 2>&1; then
        cat "$clone/log"
        echo "run $run of $runs failed" >&2
        exit 1
    fi
    took=$(($(date +%s) - began))
    echo "run $run of $runs: $(tail -n 1 "$clone/log"), $took s"
    sed -n '/^dependencies /,$p' "$clone/log"
    if grep -q ' skipped' "$clone/log"; then
        grep ' skipped' "$clone/log"
        exit 1
    fi
    grep -q '^ *200000 schedules$' "$clone/log" || { echo "not 200 000 schedules" >&2; exit 1; }
    [ "$took" -lt 720 ] || { echo "that is more than 12 minutes" >&2; exit 1; }
done
