#!/bin/sh
# context.sh: the samples of real servers, through `sherd context`, HTTP and the metrics.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

cluster_up --nodes 3 --code 2+1 --store disk --max-disk 64M --gateway --metrics
http=http://127.0.0.1:$((base_port + 6))

# holds EXPRESSION COMMAND...: waits until that is true of the `nodes` which the command prints.
holds() {
    expression=$1
    shift
    # shellcheck disable=SC2016 # for the inner shell
    until_it_works sh -c '"$@" | python3 -c "$0"' "import json, sys
nodes = json.load(sys.stdin)['nodes']
now = [node['context']['now'] for node in nodes if node['up']]
assert $expression, nodes" "$@"
}

holds 'len(now) == 3 and all(0 < s["memory_used_bytes"] <= s["memory_total_bytes"] and
    0 < s["disk_used_bytes"] <= s["disk_total_bytes"] and s["cpu_millicores"] > 0 and
    s["full_percent"] < 10 for s in now)' "$sherd" context --json
head -c 40000000 /dev/urandom >"$work/value"
expect 0 sherd set large --file "$work/value" --timeout 60s
holds 'all(25 < s["full_percent"] < 70 for s in now)' "$sherd" context --json
holds '[n["id"] for n in nodes] == [1] and len(nodes[0]["context"]["history"]) > 2' \
    curl -sf "$http/context?node=1&last=60"
holds 'nodes[0]["context"]["step_ms"] == 10000' "$sherd" context --last 1h --json
expect 0 sherd context --last 1h
prints 'NODE 2'

metrics=$(sed -n 's/^metrics_port = //p' "$cluster/node-0.conf")
until_it_prints 'sherd_node_busy_ratio 0' curl -sf "http://127.0.0.1:$metrics/metrics"
prints 'sherd_host_memory_total_bytes '

expect 2 sherd context --last 25h
expect 1 sherd context --node 3
says 'there is no node 3'
for wrong in last=86401:400 last=soon:400 node=3:404; do
    expect 0 curl -s -o /dev/null -w '%{http_code}' "$http/context?${wrong%:*}"
    prints "${wrong#*:}"
done

node kill 2
holds '[n["up"] for n in nodes] == [True, True, False]' "$sherd" context --json
expect 0 sherd context
prints 'does not answer'
expect 5 sherd context --node 2
