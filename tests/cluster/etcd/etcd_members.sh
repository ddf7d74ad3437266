#!/bin/sh
# etcd_members.sh - the client and the lease get past members of etcd that are dead or paused.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/etcd.sh
. "$(dirname "$0")/../harness/etcd.sh"

etcd_up 3
# The first URL is that of a member that never runs.
"$SHERD_BUILD/tests/etcd_cases" members "$(etcd_url 4),$etcd_urls" "$work" || fail "the cases"
