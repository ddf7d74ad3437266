#!/bin/sh
# etcd_lease.sh - the lease on etcd passes the suite of all back ends, and notices damaged records.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/etcd.sh
. "$(dirname "$0")/../harness/etcd.sh"

etcd_up 1
# Nothing listens on this port, so the test fails if the client heeds the variable.
http_proxy=$(etcd_url 4) "$SHERD_BUILD/tests/etcd_cases" lease "$etcd_urls" "$work" || fail "the cases"
