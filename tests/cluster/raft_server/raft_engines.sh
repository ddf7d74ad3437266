#!/bin/sh
# raft_engines.sh: sherd-bench compare measures the three engines, counts etcd's processes, and
# leaves nothing behind.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

command -v etcd >/dev/null || { echo "no etcd" && exit 77; }
mkdir "$work/a lab"
compare() {
    TMPDIR="$work/a lab" "$SHERD_BUILD/bench/sherd-bench" compare --runs 1 --timeout 60s \
        --base-port "${SHERD_TEST_PORTS:-$(random_port)}" "$@"
}

expect 0 compare --records 300 --json
for row in erasure.*6 replication.*3 raft.*6; do
    figures='"ops_s":[1-9].*"p99_us":[1-9].*"server_cpu_us":[1-9].*"resident_bytes":[1-9]'
    [ "$(grep "$figures" "$out" | grep -c "\"engine\":\"$row}")" = 2 ] || fail "$row: $(cat "$out")"
done
expect 0 compare --engines --records 100 -w f
prints "replication 1+2"
[ -z "$(ls "$work/a lab")" ] || fail "the clusters were not removed"
expect 2 compare --engines --with redis
says "clusters of its own"
expect 2 compare --value 257KiB
says "at most 256 KiB"
