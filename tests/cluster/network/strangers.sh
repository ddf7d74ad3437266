#!/bin/sh
# strangers.sh: another cluster has the address of a node, or of the keeper. Neither harms the other.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 3 --code 1+2
expect 0 sherd ns create orders
node kill 2

other=$work/other.conf
cat >"$other" <<END
code = "1+0"
store = "memory"
keeper = "tcp://127.0.0.2:$((base_port + 2))"
node 0 { endpoint = "tcp://127.0.0.1:$((base_port + 2))" }
END
"$SHERD_SERVER" --config "$other" --self 0 --init --keeper-dir "$work/keeper" 2>"$work/other.log" &
server=$!
end() { code=$?; kill -KILL "$server" 2>/dev/null; (exit $code); clean_up; }
trap end EXIT
expect 0 sherd status --wait 30 --conf "$other"

echo '== its keys stay as they are, and new clients find their own cluster'
keys=$(seq 20)
for key in $keys; do expect 0 sherd set "$key" theirs --conf "$other"; done
for key in $keys; do expect 0 sherd set "$key" ours; done
for key in $keys; do
    expect 0 sherd get "$key" --conf "$other"; prints theirs
    expect 0 sherd get "$key";                 prints ours
done

echo '== its keeper takes no orders'
expect 0 sherd ns create orders --conf "$other"
{ grep '^keeper ' "$other"; grep -v '^keeper ' "$SHERD_CONF"; } >"$work/mixed.conf"
expect 5 sherd status --conf "$work/mixed.conf" --timeout 2s # node 2 is down
! grep -F 'tcp://127.0.0.2:' "$out" || fail "status believes the other cluster's keeper"
expect 0 sherd ns drop orders --conf "$work/mixed.conf" --timeout 60s # the nodes name our keeper
expect 2 sherd ns show orders
expect 0 sherd ns show orders --conf "$other"

kill "$server"
wait "$server" || fail "the other server: $(tail -n 3 "$work/other.log")"
trap clean_up EXIT
