#!/bin/sh
# Real servers refuse a handshake or a wire version, and both sides say why. Each refused command
# has more time than the whole test, so it must not be waiting for its deadline.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
other_release=$SHERD_BUILD/tests/other_release

is_denied() {
    why=$1
    shift
    expect 3 sherd --timeout 10min "$@" get key
    says "$why"
}

cluster_up --secure --code 2+1 --nodes 3
cp "$cluster/admin.key" "$work/earlier.key"
expect 0 sherd set key value
expect 0 env -u SHERD_CONF SHERD_CREDENTIAL="$cluster/admin.key" "$sherd" get key
prints value

sed '/^credential/d' "$cluster/cluster.conf" >"$cluster/keyless.conf"
is_denied 'requires a credential' --conf "$cluster/keyless.conf"

expect 0 sherd user add alice --role writer --out "$work/alice.key"
expect 0 sherd --credential "$work/alice.key" get key
expect 0 sherd user revoke alice
is_denied 'unknown or was revoked' --credential "$work/alice.key"

stop_servers --purge
cluster=
cluster_up --secure --code 2+1 --nodes 3
is_denied "another cluster's" --credential "$work/earlier.key"

stop_servers --purge
cluster=
cluster_up --one-keeper --code 2+1 --nodes 3
is_denied 'runs without keys' --credential "$work/earlier.key"

# A server that hangs up before it has named its mechanism.
is_denied_tersely() { # MECHANISM WHY OPTION...
    /usr/bin/python3 -B "$(dirname "$0")/terse_server.py" $((base_port + 19)) "$1" >"$work/$1" 2>&1 &
    terse=$! mechanism=$1
    shift
    (unset SHERD_CONF && file_says "$work/$mechanism" listening &&
        is_denied "$@" --seeds "tcp://127.0.0.1:$((base_port + 19))")
    code=$?
    kill "$terse"
    wait "$terse"
    [ "$code" -eq 0 ] || exit 1
}
is_denied_tersely CURVE 'requires a credential'
is_denied_tersely NULL 'runs without keys' --credential "$work/earlier.key"

expect 0 "$other_release" ask "$SHERD_CONF" 1 200
prints 'OK OK'
expect 0 "$other_release" ask "$SHERD_CONF" 200 201
prints 'INCOMPATIBLE INCOMPATIBLE'
prints 'but this program speaks 200 to 201'
file_says "$cluster/node-1.log" 'sent wire version 20'

# Node 0 carries the keeper, which is replaced by one of another release.
keeper=$(sed -n 's/^keeper *= *"\(.*\)"$/\1/p' "$SHERD_CONF")
node kill 0
"$other_release" serve "$keeper" 200 201 &
pretender=$!
(file_says "$cluster/node-1.log" "$keeper speaks wire versions 200 to 201" &&
    expect 6 sherd --timeout 10min ns create other && says 'version')
code=$?
kill "$pretender"
exit "$code"
