#!/bin/sh
# gateway_consistency.sh [--rounds N] [--auditors]: clients of two gateways see one consistent
# store while servers are killed and restarted.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/../gateway.sh"

cluster_up --nodes 4 --code 2+2 --store disk
ports=
for threads in 1 2; do
    gateway_up --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --threads $threads
    ports="$ports --gateway $REDIS_PORT $MEMCACHED_PORT"
done
# shellcheck disable=SC2086 # a list of words
/usr/bin/python3 "$(dirname "$0")/consistency.py" $ports "$@" --nodes 4 \
    --sherd "$sherd" --dir "$cluster" --history "$work/history" || fail "see above"
"$SHERD_BUILD/tests/check_history" "$work/history" || fail "the history is not shown linearizable"
