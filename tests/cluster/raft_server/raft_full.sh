#!/bin/sh
# raft_full.sh: writes to a Raft namespace end with FULL long before etcd's quota, the keeper goes
# on, and compaction makes space again.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh
# shellcheck source=tests/cluster/harness/etcd.sh
. tests/cluster/harness/etcd.sh

status_of() { etcd_post maintenance/status '{}' | sed "s/.*\"$1\": *\"\([0-9]*\)\".*/\1/"; }

etcd_up 1
cluster_up --nodes 3 --code 2+1
expect 0 sherd keeper migrate --dir "$cluster" --etcd-urls "$etcd_urls"
expect 0 sherd ns create big --engine raft
expect 0 sherd -n big mset kept value deleted value

# 750 MiB in all, which go to a hundred keys: it is the history that grows.
expect 1 "$SHERD_BUILD/bench/sherd-bench" run --ns big -w write --records 100 --operations 3000 \
    --value 256KiB --depth 4 --timeout 60s
grep -q FULL "$err" || fail "no write was refused"
[ "$(status_of dbSize)" -lt $((640 << 20)) ] || fail "etcd has $(status_of dbSize) bytes"
expect 3 sherd -n big set more value
expect 0 sherd -n big get kept
expect 0 sherd -n big del deleted
expect 0 sherd ns create other --timeout 60s

etcd_post kv/compaction "{\"revision\":\"$(status_of revision)\"}" >/dev/null || fail "no compaction"
deadline=$(($(date +%s) + 120))
until sherd -n big set more value >"$out" 2>"$err"; do
    [ "$(date +%s)" -lt $deadline ] || fail "compaction makes no space"
    sleep 0.3
done
