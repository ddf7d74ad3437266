#!/bin/sh
# listening.sh: a server without keys refuses to listen beyond loopback, and says what to do.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

configure() { # NODE_HOST KEEPER_HOST [LINE]
    cat >"$work/one.conf" <<CONF
store = "memory"
code = "1+0"
keeper = "tcp://$2:7599"
node 0 { endpoint = "tcp://$1:7500" }
${3-}
CONF
}

server() { timeout 60 "$SHERD_SERVER" --config "$work/one.conf" "$@"; }

is_refused() {
    expect 2 server "$@"
    says "sherd cluster init"
    says 'security = "none"'
}

for host in 127.0.0.1 127.9.9.9 '[::1]' localhost; do
    configure "$host" "$host"
    expect 0 server -n
done

for host in 192.0.2.1 '[2001:db8::1]' '[::ffff:192.0.2.1]'; do
    configure "$host" 127.0.0.1
    is_refused -n
    is_refused --self 0
    configure "$host" "$host" 'security = "none"'
    expect 0 server -n
done

echo "== the keeper's endpoint counts for the node that carries it"
configure 127.0.0.1 192.0.2.1
is_refused -n
is_refused --self 0 --keeper-dir "$work/keeper" --init
[ ! -e "$work/keeper" ] || fail "a server that was refused has made its folder"
expect 0 server -n --self 0

echo "== a name is looked up at the start, but not by -n"
configure 192.513 127.0.0.1 # 192.0.2.1 to the resolver (inet_aton), which asks no name server
expect 0 server -n
is_refused --self 0

echo "== only a node's credential will do"
cluster_up --secure --code 1+0 --nodes 1
configure 192.0.2.1 192.0.2.1
expect 0 server -n --credential "$cluster/node-0.key"
expect 2 server --self 0 --credential "$cluster/admin.key"
says "not of a node"
expect 2 server --self 0 --credential "$work/missing.key"
says "missing.key"
