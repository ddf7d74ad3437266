#!/bin/sh
# exposed.sh: 'status' warns of a cluster without keys that listens beyond loopback. Needs root, for
# a network namespace of its own.
if [ "${1-}" != --inside ]; then
    unshare --net ip link set lo up || { echo "no network namespaces here"; exit 77; }
    exec unshare --net "$0" --inside
fi
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../harness/by_hand.sh"

expect 0 ip link set lo up
expect 0 ip address add 10.77.0.1/32 dev lo
export SHERD_CONF="$work/cluster.conf"
cat >"$SHERD_CONF" <<END
code = "1+0"
store = "memory"
security = "none"
keeper = "tcp://10.77.0.1:7599"
node 0 { endpoint = "tcp://10.77.0.1:7500" }
END
serve "$SHERD_CONF" --self 0 --keeper-dir "$work/keeper" --init
expect 0 sherd status --wait 30
prints 'warning: the cluster has no keys'
expect 0 sherd status --json
prints '"secure":false,"exposed":true'
stop_all
