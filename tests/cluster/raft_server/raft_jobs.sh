#!/bin/sh
# raft_jobs.sh: runs raft_jobs.c against one member of etcd.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh
# shellcheck source=tests/cluster/harness/etcd.sh
. tests/cluster/harness/etcd.sh

etcd_up 1
"$SHERD_BUILD/tests/raft_jobs" "$etcd_urls" || fail "see above"
