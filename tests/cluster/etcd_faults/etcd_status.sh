#!/bin/sh
# etcd_status.sh: `status` shows etcd's members, and is not healthy while one is down or Raft
# namespaces fail. Those work with an etcd that shows its own status only to root.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh
# shellcheck source=tests/cluster/harness/etcd.sh
. tests/cluster/harness/etcd.sh

etcd_up 3
cluster_up --nodes 1 --code 1+0 --store disk --metrics
metrics=http://127.0.0.1:$(sed -n 's/^metrics_port = "*\([0-9]*\).*/\1/p' "$cluster/node-0.conf")/metrics
expect 0 sherd keeper migrate --dir "$cluster" --etcd-urls "$etcd_urls"
expect 0 sherd ns create locks --engine raft --timeout 30s
status_says 'etcd members: .*m[012] (leader)'
etcd_kill 2
status_says "etcd's member m2 is down"
expect 5 sherd status --json
prints '"state":"down"'
until_it_prints 'sherd_etcd_members_down 1' curl -s --noproxy '*' "$metrics"
etcd_start 2
expect 0 sherd status --wait 60

: >"$work/denied"
# It ends with the test, whose end closes its input.
mkfifo "$work/life"
python3 -B tests/cluster/etcd_faults/guard.py "$(etcd_url 0)" "$work" <"$work/life" &
exec 9>"$work/life"
until_it_works test -s "$work/port"
node kill 0
sed -i "s|^etcd = .*|etcd = \"http://127.0.0.1:$(cat "$work/port")\"|" "$cluster"/*.conf
node start 0 9>&-
until_it_works sherd -n locks set key value
status_says 'etcd members: m0 (\(leader\|follower\)), m. (unknown), m. (unknown)'
expect 0 sherd status --wait 60

echo raft >"$work/denied"
status_says 'Raft namespaces cannot be written: .*permission denied'
expect 5 sherd status
until_it_prints 'sherd_raft_failing 1' curl -s --noproxy '*' "$metrics"
echo /metrics >"$work/denied"
status_says 'Raft namespaces cannot be written: etcd does not report its size'
: >"$work/denied"
expect 0 sherd status --wait 60
