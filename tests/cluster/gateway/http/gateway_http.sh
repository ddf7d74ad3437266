#!/bin/sh
# The HTTP gateway as curl sees it, and then the Python tests, all on one cluster.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

export HTTP_ORIGIN="$work/origin"
mkdir "$HTTP_ORIGIN"
cluster_up --store memory --origin-dirs "$HTTP_ORIGIN"
expect 0 sherd ns create small --max-value 1000 --default-ttl 1h
gateway_up --http 127.0.0.1:0 --http "$work/http.sock" --threads 2
keys=http://127.0.0.1:$HTTP_PORT/v1/namespaces/default/keys

head -c 5000000 /dev/urandom >"$work/value"
expect 0 curl -qfsS -T "$work/value" -H 'Content-Type: image/png' "$keys/curl/file"
expect 0 sherd get curl/file
cmp "$out" "$work/value" || fail "sherd get does not read what curl wrote"
head -c 1000000 "$work/value" >"$work/resumed"
expect 0 curl -qfsS -C - -o "$work/resumed" "$keys/curl/file"
cmp "$work/resumed" "$work/value" || fail "a resumed download differs"

expect 0 sherd set greeting hello
expect 0 curl -qfsS --unix-socket "$work/http.sock" 'http://any.invalid/cache?key=greeting'
prints '{"value": "hello", "found": true}'

export HTTP_GATEWAY="$gateway" HTTP_SHERD="$sherd" HTTP_CLUSTER="$cluster"
cd tests/cluster/gateway/http || exit 2
# The last of them stops nodes.
/usr/bin/python3 -m unittest test_values test_json test_limits test_changes test_where \
    test_pools test_contract test_outage || fail "the Python tests"
