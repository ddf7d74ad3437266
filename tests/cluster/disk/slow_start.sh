#!/bin/sh
# slow_start.sh: a node keeps its slots however long it takes to open its store, unless that hangs.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

# The start replays what was written last, with a read for each value.
start_slowly() {
    expect 0 sherd import "$work/files" --timeout 30000
    expect 0 sherd status --wait 60
    node kill 2
    echo 'crawl pread' >"$work/fault"
    : >"$cluster/node-2.log"
    SHERD_SERVER=$(faulty "$SHERD_SERVER") "$sherd" cluster start 2 --dir "$cluster" \
        --timeout 120000 >"$work/started" 2>&1 &
    starter=$!
}

end_fault() {
    rm "$work/fault"
    wait $starter || fail "it does not start: $(cat "$work/started")"
    # Others are given some seconds to find a new node: opening its store does not use them up.
    status_says '"node":2,"incarnation":[^{]*"uptime_ms":[0-9]\{1,4\},' --json
    expect 0 sherd status --wait 60
}

cluster_up --one-keeper --nodes 3 --code 1+2 --store lmdb
keeper_waits 5000
mkdir "$work/files"
head -c 55000000 /dev/zero | split -b 1100000 - "$work/files/"

start_slowly
status_says '"state":"starting","heard_ms_ago":[0-9]\{5\},' --json
status_says 'node 2 is still opening its store'
end_fault
! grep erases "$cluster/node-2.log" || fail "it has lost its slots"

start_slowly
status_says '"state":"starting"' --json
echo 'hang pread' >"$work/fault"
status_says '"vacant":256,' --json
file_says "$cluster/node-0.log" 'node 2 loses 256 slots: it is unreachable'
end_fault
