#!/bin/sh
# etcd_full_disk.sh: a store leaves a share of its file system to others, and Raft namespaces refuse
# values before the etcd beside it runs out of space.
if [ -z "${HAS_OWN_MOUNTS:-}" ]; then
    unshare -rm true 2>/dev/null || { echo "no mount namespace"; exit 77; }
    command -v etcd >/dev/null || { echo "no etcd"; exit 77; }
    disk=$(mktemp -d) || exit 2
    # shellcheck disable=SC2016 # for the inner shell
    HAS_OWN_MOUNTS=1 TMPDIR=$disk \
        unshare -rm sh -c 'mount -t tmpfs -o size=8g disk "$TMPDIR" && exec "$0"' "$0"
    code=$?
    rmdir "$disk"
    exit $code
fi
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

mib_of() { df -m --output="$1" "$TMPDIR" | tail -n 1; }
leave_free() { mount -o "remount,size=$(($(mib_of used) + $1))m" disk "$TMPDIR" || fail "no remount"; }

cluster_up --nodes 1 --code 1+0 --store disk --etcd
expect 0 sherd ns create conf --engine raft --timeout 30s
until_it_works sherd -n conf mset kept value deleted value
expect 0 sherd status --wait 60 --json
capacity=$(python3 -c 'import json, sys
print(json.load(sys.stdin)["nodes"][0]["stats"]["store"]["bytes_max"] >> 20)' <"$out")
[ $(($(mib_of avail) - capacity)) -gt 800 ] || fail "the store may take $capacity of $(mib_of avail) MiB"

leave_free 200
status_says "Raft namespaces cannot be written: the disk that holds etcd's data is nearly full"
expect 3 sherd -n conf set more value
expect 0 sherd -n conf get kept
expect 0 sherd -n conf del deleted
expect 0 sherd ns create other --timeout 30s
leave_free 1000
until_it_works sherd -n conf set more value
