#!/bin/sh
# `sherd user`: users are added, limited, given new secrets and revoked, and the cluster remembers
# that through stopped nodes, restarts and the loss of the keeper's folder.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
sherd=$(realpath "$sherd")
SHERD_SERVER=$(realpath "$SHERD_SERVER")
cd "$work" || exit 2

# as FILE COMMAND...: runs a command of sherd with that credential.
as() {
    file=$1
    shift
    sherd "$@" --credential "$file"
}

# Only this node is asked, so its own copy of the users decides.
is_denied_at() {
    expect 3 as "$2" get fruit --seeds "tcp://127.0.0.1:$((base_port + $1))"
}

cluster_up --secure --nodes 3 --code 2+1 --store disk
expect 0 sherd ns create images

echo '== add, and use at once'
expect 0 sherd user add alice --role writer
prints 'alice.key'
[ "$(stat -c %a alice.key)" = 600 ] || fail "the credential is not private"
sed -n 's/.*\(password\|secret-key\) = "\(.*\)"/\2/p' alice.key >secrets
[ "$(wc -l <secrets)" -eq 2 ] || fail "the credential lacks a secret"
! grep -Ff secrets "$out" "$cluster"/*.log || fail "a secret was printed"
expect 0 as alice.key set fruit cherry

echo '== limits'
expect 0 sherd user add bob --role reader --ns images --ns logs --json
prints '"namespaces":["images","logs"]'
prints '"nodes_behind":[]'
expect 1 as bob.key get fruit --ns images
expect 3 as bob.key set fruit fig --ns images
expect 3 as bob.key get fruit
expect 0 as bob.key user list
! grep alice "$out" || fail "a reader sees other users"
expect 0 sherd user add shop --role writer --prefix shop:
expect 6 as shop.key get shop:1
says 'only a password'

echo '== what is refused leaves no file, and overwrites none'
expect 2 sherd user add Carol --role reader
expect 2 sherd user add carol --role admin --ns images
expect 2 sherd user add carol --role node
expect 3 as alice.key user add carol --role admin
expect 3 sherd user add alice --role admin --out carol.key
[ ! -e carol.key ] || fail "a credential was left behind"
expect 6 sherd user rotate alice
expect 0 as alice.key get fruit
expect 1 sherd user revoke carol
expect 3 sherd user revoke admin
says 'last administrator'

echo "== rotate one's own credential, and that of a node"
expect 0 sherd user rotate admin --out admin-2.key --json
prints '"nodes_behind":[]'
expect 3 sherd user list
cp "$cluster/admin.key" admin-1.key
mv admin-2.key "$cluster/admin.key"
node kill 2
expect 0 as "$cluster/node-0.key" user rotate node-2
mv node-2.key "$cluster/node-2.key"

echo '== revoke while a node is stopped, which comes back without its disk or the keeper'
expect 0 sherd user revoke alice
prints 'Not confirmed by node 2.'
expect 3 as alice.key get fruit
node kill 0
rm "$cluster/node-2.state/users-2".*
node start 2
is_denied_at 2 alice.key
is_denied_at 2 admin-1.key

echo "== the keeper's host has lost its folder and its copy of the users"
rm -r "$cluster/keeper" "$cluster/node-0.state/users-0".*
node start 0
is_denied_at 0 admin-1.key
expect 0 sherd user add alice --role reader --out alice-2.key

echo '== restart of everything'
expect 0 sherd status --wait 30
stop_servers
expect 0 sherd cluster up --dir "$cluster"
expect 3 as alice.key get fruit
expect 0 as alice-2.key get fruit
prints cherry

echo '== without keys, a user gets only a password'
stop_servers --purge
rm -rf "$cluster"
cluster_up --nodes 1 --code 1+0
expect 0 sherd user add dave --role writer --json
prints '"has_key":false'
! grep -q secret-key dave.key || fail "a key was made"
