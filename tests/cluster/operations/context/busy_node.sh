#!/bin/sh
# busy_node.sh: reads turn away from a node whose processor other programs take, and come back.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

[ "$(nproc)" -ge 2 ] || { echo "it needs two processors"; exit 77; }
cluster_up --nodes 3 --code 1+2
expect 0 "$SHERD_BUILD/bench/sherd-bench" load --dir "$cluster" --records 1000
/usr/bin/python3 -B "$(dirname "$0")/busy_node.py" "$sherd" "$SHERD_BUILD/bench/sherd-bench" \
    "$cluster" || fail "the reads"
