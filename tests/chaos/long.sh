#!/bin/bash
# long.sh - an hour of chaos: clusters of six seeds, other ones each time, two at a time, and what
# they went through.
#
#   tests/chaos/long.sh             10 minutes each
#   tests/chaos/long.sh --minutes N N minutes each
#
# Every third keeps its state on disk, and every other its lease in etcd.
# Built with -O2 (preset hooks), to get through much: the normal
# run has the sanitizers. Prints how each ended and the sums of all; the last line is
# `N passed, N failed`. What a failed one printed stays in build/chaos. Exit code 77: not root.
set -u

cd "$(dirname "$0")/../.." || exit 2
minutes=10
case "$#${1:-}" in
0) ;;
2--minutes) minutes=$2 ;;
*)
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' tests/chaos/long.sh
    [ "${1:-}" = --help ]
    exit
    ;;
esac

if [ "$(id -u)" -ne 0 ]; then
    echo "skipped: this needs root" >&2
    exit 77
fi

logs=build/chaos
rm -rf "$logs" && mkdir -p "$logs" || exit 2
cmake --preset hooks -DBUILD_TESTING=ON >"$logs/build" && cmake --build --preset hooks >>"$logs/build" || {
    cat "$logs/build"
    exit 1
}

run() { # SEED STORE LEASE
    trap 'kill "$child"; wait; exit 143' TERM
    SHERD_BUILD=build/hooks tests/chaos/run.sh --minutes "$minutes" --seed "$1" --store "$2" \
        --lease "$3" >"$logs/$1" &
    child=$!
    if wait "$child"; then
        mv "$logs/$1" "$logs/$1.passed"
        echo "seed $1, store $2, lease $3: $(tail -n 1 "$logs/$1.passed")"
    else
        cat "$logs/$1"
    fi
}

trap 'kill $(jobs -pr) 2>/dev/null; wait; exit 130' INT TERM
first=$(date +%s)
for seed in $(seq "$first" $((first + 5))); do
    while [ "$(jobs -pr | wc -l)" -ge 2 ]; do wait -n; done
    run "$seed" "$([ $((seed % 3)) -eq 0 ] && echo lmdb || echo memory)" \
        "$([ $((seed % 2)) -eq 0 ] && echo etcd || echo folder)" &
done
wait

# Lines such as `fault: slow links   2 times`, `rebuilt 4 times; ...`, `21720 operations, ...`.
cat "$logs"/*.passed 2>/dev/null | awk '
    /^fault: / { name = $0; sub(/ +[0-9]+ times$/, "", name); sum[name] += $(NF - 1) }
    /^rebuilt [0-9]+ times/ { sum["servers rebuilt"] += $2 }
    /^[0-9]+ operations/ { sum["operations, all linearizable"] += $1 }
    END { for (name in sum) printf "%9d %s\n", sum[name], name }' | sort -k 2
passed=$(find "$logs" -name '*.passed' | wc -l)
echo "$passed passed, $((6 - passed)) failed"
[ "$passed" -eq 6 ]
