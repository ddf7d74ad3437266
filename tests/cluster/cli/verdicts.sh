#!/bin/sh
# verdicts.sh: what the tools say of a node on disk that was away until it lost its slots.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

bench() { timeout 60 "$SHERD_BUILD/bench/sherd-bench" "$@" --dir "$cluster" --records 1000; }

impatient_cluster_up() {
    cluster_down
    rm -rf "$work/cluster"
    cluster_up --one-keeper --store lmdb "$@"
    echo 'vacate_after_ms = 1000' >>"$cluster/node-0.conf"
    expect 0 sherd cluster kill 0 --dir "$cluster"
    expect 0 sherd cluster start 0 --dir "$cluster"
    expect 0 sherd status --wait 60
    expect 0 bench load
}

echo '== its slots went to a spare: all is protected again'
impatient_cluster_up --nodes 7
expect 0 bench run -w a --duration 8s --target 200 --at 10% kill:3 --at 70% start-empty:3

echo '== a rebuild is timed also where a node that is killed keeps its store'
impatient_cluster_up --nodes 6
expect 0 bench rebuild --node 3 --runs 1

echo '== its slots are vacant, but for those that nobody else could fill; the keeper is away'
expect 0 sherd ns create bare --code 1+0
expect 0 sherd cluster kill 3 --dir "$cluster"
status_says '"vacant":256,"lost":0,"open_epochs_max":1}' --json # only now peers pass that map on
expect 0 sherd cluster kill 0 --dir "$cluster"
expect 0 sherd cluster start 3 --dir "$cluster"
status_says 'node 3 has 256 partitions whose rebuild has not begun'
expect 124 timeout 15 "$sherd" recover 3 --watch
file_says "$err" "node 3 waits; 'sherd status' says why" 1
expect 0 sherd cluster start 0 --dir "$cluster"
expect 0 timeout 60 "$sherd" recover 3 --watch
