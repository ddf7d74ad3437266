#!/bin/sh
# Who may do what over HTTP, and which tokens count, on a cluster with keys.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

mkdir "$work/origin"
echo text >"$work/origin/page"
cluster_up --secure --nodes 3 --code 2+1 --origin-dirs "$work/origin"
expect 0 sherd ns create fetched --origin "file://$work/origin"
expect 0 sherd ns create other
expect 0 sherd ns set default --search on
add() { expect 0 sherd user add "$@" --out "$work/$1.key"; }
add reader --role reader
add writer --role writer
add stranger --role writer --ns other
add tenant --role writer --ns default --prefix mine/
expect 0 sherd accounting on
expect 0 sherd tenant create acme

expect 1 sherd user token nobody
expect 2 sherd user token reader --ttl 0
expect 6 env SHERD_JWT_SECRET=short "$sherd" user token reader

gateway_up --http 127.0.0.1:0 --threads 2 --admin-credential "$cluster/admin.key"
export HTTP_GATEWAY="$gateway" HTTP_SHERD="$sherd" HTTP_CLUSTER="$cluster" HTTP_WORK="$work"
export PYTHONPATH="$PWD/tests/cluster/gateway/http"
cd tests/cluster/gateway/http_access || exit 2
/usr/bin/python3 -m unittest test_rights test_tokens || fail "the Python tests"

grep -q 'refus' "$work/gateway.log" || fail "no refusal was logged"
# Every token begins like this.
! grep -e eyJ -e "$(sed -n 's/^jwt_secret = "\(.*\)"/\1/p' "$cluster/jwt.conf")" \
    -e "$(sed -n 's/^ *password = "\(.*\)"/\1/p' "$work/reader.key")" "$work/gateway.log" ||
    fail "the log holds a secret"
