#!/bin/sh
# gateway_process.sh: the gateway's options and addresses, the limits that its protocols share, and
# how it stops.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/gateway.sh"

cluster_up --nodes 3 --code 2+1

echo '== mistakes in the options'
expect 2 env -u SHERD_CONF "$gateway" --redis 127.0.0.1:0
says '--dir, --conf, --seeds or --credential'
expect 2 "$gateway" --dir "$cluster"
says '--redis, --memcached, --http or --s3'
expect 2 "$gateway" --dir "$cluster" --redis 127.0.0.1:0 --threads many
says '--threads must be from 1 to 64'
expect 6 "$gateway" --dir "$work/nothing" --redis 127.0.0.1:0
says "$work/nothing"
expect 6 "$gateway" --dir "$cluster" --redis 127.0.0.1:70000
says 'is no address'

echo '== only loopback'
for address in 0.0.0.0:0 '[::]:0'; do
    expect 6 "$gateway" --dir "$cluster" --http "$address"
    says 'not a loopback address'
done

echo '== one key through every protocol, and through a Unix socket'
gateway_up --redis 127.0.0.1:0 --memcached localhost:0 --http 127.0.0.1:0 --redis "$work/socket" \
    --threads 2
[ "$(stat -c %a "$work/socket")" = 700 ] || fail "others may open the socket"
expect 0 redis-cli -s "$work/socket" set fruit cherry
expect 0 sherd get fruit
prints cherry
expect 0 curl -sf "http://127.0.0.1:$HTTP_PORT/v1/namespaces/default/keys/fruit"
prints cherry
expect 0 memccat --servers="127.0.0.1:$MEMCACHED_PORT" fruit
prints cherry
expect 6 "$gateway" --dir "$cluster" --redis "$work/socket"
says 'in use'
gateways_down || exit 1
[ ! -e "$work/socket" ] || fail "the socket was left behind"

echo '== limits, and SIGTERM'
GATEWAY=$gateway CLUSTER=$cluster /usr/bin/python3 "$(dirname "$0")/process.py" || fail process.py
