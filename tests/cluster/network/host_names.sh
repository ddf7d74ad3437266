#!/bin/sh
# host_names.sh: nodes whose names stand for IPv6 addresses, for several addresses, and for others
# over time. It has a network and an /etc/hosts of its own, and no name server.
if [ "${1-}" != --inside ]; then
    unshare --mount --net ip -6 address add fd00::1/128 dev lo ||
        { echo "no namespaces with IPv6 here"; exit 77; }
    exec unshare --mount --net "$0" --inside
fi
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

echo 'hosts: files' >"$work/nsswitch.conf"
echo 'multi on' >"$work/host.conf"
: >"$work/hosts"
for file in nsswitch.conf host.conf hosts; do
    mount --bind "$work/$file" "/etc/$file" || { echo "no /etc/$file to cover"; exit 77; }
done
ip link set lo up
have() { for address; do ip address add "$address" dev lo nodad || fail "no $address"; done; }
lose() { for address; do ip address del "$address/128" dev lo || fail "$address stays"; done; }
hosts() { printf '%s\n' "$@" >"$work/hosts"; }
listens() { ss -Hltn | grep -qF " $1 "; }

# Starts the nodes of a new cluster anew under the names n0, n1 and n2.
named_cluster() { # LINE: for cluster.conf
    cluster_up --nodes 3 --code 2+1 --store disk
    for node in 0 1 2; do node wipe $node; done
    rm -r "${cluster:?}"/keeper/*
    sed -i -e 's/^\(node \(.\) .*\)127\.0\.0\.1/\1n\2/' -e '/^keeper/s/127\.0\.0\.1/n0/' "$SHERD_CONF"
    echo "$1" >>"$SHERD_CONF"
    # shellcheck disable=SC2016 # for that script
    printf '#!/bin/sh\nexec "%s" "$1" "$2" "$3" --init\n' "$SHERD_SERVER" >"$work/init"
    chmod +x "$work/init"
    SHERD_SERVER=$work/init "$sherd" cluster start 0 --dir "$cluster" >"$out" 2>"$err" ||
        fail "node 0 does not start"
    expect 0 sherd cluster start --dir "$cluster"
    expect 0 sherd status --wait 30
}

echo "== IPv6 only, both families, and an IPv4 address at which nobody is"
have fd00::10 fd00::11 fd00::12
hosts 'fd00::10 n0' 'fd00::11 n1' '127.0.0.11 n1' '192.0.2.12 n2' 'fd00::12 n2' 'fe80::12 n2'
named_cluster 'security = none'
expect 0 sherd set fruit cherry # at 2+1 a write needs all three
listens "[fd00::11]:$((base_port + 1))" || fail "node 1 does not listen on IPv6"
listens "127.0.0.11:$((base_port + 1))" || fail "node 1 does not listen on IPv4"
listens "[fd00::10]:$((base_port + 3))" || fail "the keeper does not listen on IPv6"
expect 0 sherd --seeds "tcp://n0:$base_port" get fruit
prints cherry

echo "== the keeper's node gets another address while it runs"
pid=$(cat "$cluster/node-0.pid")
have fd00::20
hosts 'fd00::20 n0' 'fd00::11 n1' '127.0.0.11 n1' 'fd00::12 n2'
until_it_works listens "[fd00::20]:$base_port"
until_it_works listens "[fd00::20]:$((base_port + 3))"
expect 0 sherd set fruit plum
expect 0 sherd ns create moved --code 2+1 # only the keeper can do that
[ "$(cat "$cluster/node-0.pid")" = "$pid" ] || fail "node 0 was restarted"

echo "== a node comes back empty at an address of the other family"
node wipe 2
lose fd00::12
hosts 'fd00::20 n0' 'fd00::11 n1' '127.0.0.11 n1' '127.0.0.22 n2'
node start 2
expect 0 sherd recover 2 --watch
expect 0 sherd status --wait 30

echo "== another node becomes the keeper, and is found by its name"
node kill 0
until_it_prints plum sherd get fruit
node start 0
expect 0 sherd status --wait 30
expect 0 sherd ns create later --code 2+1
stop_servers --purge

echo "== a server without keys does not follow its name beyond loopback"
hosts '::1 n0' '127.0.0.11 n1' '127.0.0.12 n2'
named_cluster ''
hosts '::1 n0' '127.0.0.11 n1' 'fd00::11 n1' '127.0.0.21 n1' '127.0.0.12 n2'
file_says "$cluster/node-1.log" 'a server without keys does not listen there'
listens "127.0.0.21:$((base_port + 1))" || fail "node 1 does not follow its name on loopback"
! listens "[fd00::11]:$((base_port + 1))" || fail "node 1 listens beyond loopback"
