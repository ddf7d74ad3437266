#!/bin/sh
# top.sh: `sherd top` on a cluster under load, as JSON, as text and at a terminal, and the verdicts
# of `sherd status` while its nodes fail.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

cluster_up --secure --nodes 3 --code 2+1 --store disk --sync 1s
expect 0 sherd ns create other
expect 0 sherd user add rita --role reader --ns other --out "$work/rita.key"

expect 2 sherd top --interval 1ms
says '100 ms or more'
expect 2 sherd top --limit 0

export TOP_SHERD="$sherd" TOP_CLUSTER="$cluster" TOP_READER="$work/rita.key"
cd "$(dirname "$0")" || exit 2
/usr/bin/python3 -B -m unittest test_top || fail "the Python tests"
