#!/bin/sh
# suite.sh: sherd-bench suite gets through goal 8, for which it kills, stops and delays nodes of its
# own clusters. Whether the goal is met does not matter here.
# shellcheck disable=SC2154 # out and err are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

timeout 600 "$SHERD_BUILD/bench/sherd-bench" suite --goal 8 --runs 1 >"$out" 2>"$err"
[ $? -le 1 ] || fail "it did not end in order" # 1: a goal is missed
[ "$(grep -cE ' (met|missed)$' "$out")" = 3 ] || fail "not three rows: $(cat "$out")"
