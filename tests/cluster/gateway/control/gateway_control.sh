#!/bin/sh
# The HTTP routes that change the cluster, on the gateways that `sherd cluster up` starts.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh
unset SHERD_GATEWAY

export HTTP_GATEWAY="$gateway" HTTP_SHERD="$sherd" HTTP_WORK="$work"
export PYTHONPATH="$PWD/tests/cluster/gateway/http:$PWD/tests/cluster/gateway/http_access"
PYTHONPATH=$PYTHONPATH:$PWD/tests/cluster/gateway/control

up() {
    cluster_up --gateway "$@"
    HTTP_PORT=$(sed -n 's|^  dashboard  http://127.0.0.1:\([0-9]*\)/$|\1|p' "$out")
    [ -n "$HTTP_PORT" ] || fail "the dashboard's address is not printed"
    export HTTP_PORT HTTP_CLUSTER="$cluster"
}

echo "== with keys"
up --secure --nodes 4 --code 2+1 --store disk
prints "'sherd user token admin --dir $cluster'"
expect 0 sherd user add reader --role reader --out "$work/reader.key"
expect 0 sherd user add writer --role writer --out "$work/writer.key"
expect 0 sherd user add tenant --role writer --ns default --prefix mine/ --out "$work/tenant.key"
/usr/bin/python3 -m unittest test_control || fail "the Python tests"
grep -q 'admin changed the cluster: POST /v1/nodes/3/drain' "$cluster/gateway.log" ||
    fail "a change was not logged"

refuses() { # EXIT_CODE TEXT OPTION...
    code=$1 text=$2
    shift 2
    expect "$code" "$gateway" --conf "$cluster/gateway.conf" --http 127.0.0.1:0 "$@"
    says "$text"
}
refuses 6 "admin-credential cannot be used" --admin-credential "$work/missing.key"
refuses 2 "give both" --local-dir "$cluster"
refuses 2 "absolute path" --local-dir "$cluster" --local-sherd sherd
expect 0 sherd cluster down --dir "$cluster" --purge

echo "== without keys"
up --nodes 2 --code 1+1
/usr/bin/python3 -m unittest test_open || fail "the Python tests without keys"
