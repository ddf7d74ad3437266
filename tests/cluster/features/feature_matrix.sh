#!/bin/sh
# feature_matrix.sh: the part `features` of bench/performance.py runs in every kind of setup, has a
# figure for each interface, and ranks the gaps.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

TMPDIR=$work bench/performance.py "$SHERD_BUILD" --only features --quick --out "$work/results" >"$out" 2>"$err"
code=$?
[ "$code" -ne 77 ] || exit 77
[ "$code" -eq 0 ] || fail "the benchmark exits with $code"

holds() {
    jq -e ".tables | $2" "$work/results/features.matrix.json" >"$out" 2>"$err" || fail "$1"
}
holds "an interface is missing" '[."feature-rates"[] | select(.Feature == "set, many").Interface] ==
    ["redis-server", "library", "CLI", "Python", "Redis", "memcached", "HTTP", "S3", "MQTT"]'
holds "a row lacks a figure for one of the four setups" '."feature-rates" + ."feature-times" |
    all(.Interface == "MQTT" or ([.[] | arrays | select(min > 0)] | length == 4))'
holds "the gaps are not ranked" '[(."feature-gaps" + ."feature-gaps-rest")[]."Times as long".ratio] |
    length > 50 and . == (sort | reverse)'
