#!/bin/sh
# Prices, balances, statements and payments over HTTP, on a cluster with keys.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

cluster_up --secure --nodes 3 --code 2+1
gateway_up --http 127.0.0.1:0 --credential "$cluster/gateway.key" \
    --admin-credential "$cluster/admin.key"
api=http://127.0.0.1:$HTTP_PORT/v1
expect 0 sherd user token admin
sed 's/^/Authorization: Bearer /' "$out" >"$work/admin.header"

expect 0 curl -qfsS -H "@$work/admin.header" "$api/accounting"
prints '"enabled": false'
expect 0 curl -qsS -H "@$work/admin.header" -X POST "$api/settle"
prints CONFLICT
expect 0 sherd accounting on --price-mib-hour 1000 --price-read 1 --price-write 10

export HTTP_GATEWAY="$gateway" HTTP_SHERD="$sherd" HTTP_CLUSTER="$cluster" HTTP_WORK="$work"
export PYTHONPATH="$PWD/tests/cluster/gateway/http:$PWD/tests/cluster/gateway/http_access"
cd tests/cluster/gateway/accounts || exit 2
/usr/bin/python3 -m unittest "$@" || fail "the Python tests"
