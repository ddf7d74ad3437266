#!/bin/bash
# long.sh - chaos in four variants, with other seeds each time, two at a time, and what they went
# through.
#
#   tests/chaos/long.sh             5 minutes each
#   tests/chaos/long.sh --minutes N N minutes each
#
# Built without sanitizers (preset plain), to get through much: cluster.chaos.keys has them.
# Prints how each ended and the sums of all; the last line is
# `N passed, N failed`. What a failed one printed stays in build/chaos. Exit code 77: not root.
set -u

cd "$(dirname "$0")/../.." || exit 2
minutes=5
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
cmake --preset plain -DBUILD_TESTING=ON >"$logs/build" &&
    cmake --build --preset plain --target test_cluster_chaos >>"$logs/build" || {
    cat "$logs/build"
    exit 1
}

run() { # SEED OPTION...
    trap 'kill "$child"; wait; exit 143' TERM
    SHERD_BUILD=build/plain tests/chaos/run.sh --minutes "$minutes" --seed "$@" >"$logs/$1" &
    child=$!
    if wait "$child"; then
        mv "$logs/$1" "$logs/$1.passed"
        echo "--seed $*: $(tail -n 1 "$logs/$1.passed")"
    else
        cat "$logs/$1"
    fi
}

trap 'kill $(jobs -pr) 2>/dev/null; wait; exit 130' INT TERM
seed=$(date +%s)
for variant in '--tellers 6' '--lease etcd' '--store lmdb --lease etcd' '--store lmdb --moves yes'; do
    while [ "$(jobs -pr | wc -l)" -ge 2 ]; do wait -n; done
    # shellcheck disable=SC2086 # options
    run "$seed" $variant &
    seed=$((seed + 1))
done
wait

# Lines such as `fault: slow links   2 times`, `rebuilt 4 times; ...`, `21720 operations, ...`.
cat "$logs"/*.passed 2>/dev/null | awk '
    /^fault: / { name = $0; sub(/ +[0-9]+ times$/, "", name); sum[name] += $(NF - 1) }
    /^rebuilt [0-9]+ times/ { sum["servers rebuilt"] += $2 }
    /^[0-9]+ operations/ { sum["operations, all linearizable"] += $1 }
    END { for (name in sum) printf "%9d %s\n", sum[name], name }' | sort -k 2
passed=$(find "$logs" -name '*.passed' | wc -l)
echo "$passed passed, $((4 - passed)) failed"
[ "$passed" -eq 4 ]
