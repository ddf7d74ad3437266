#!/bin/sh
# init.sh: 'cluster init' refuses bad input and leaves nothing half made, what it writes is a working
# cluster, and with --from a cluster that has data gets keys.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../harness/by_hand.sh"
cd "$work" || exit 2

refuses() { # TEXT OPTION...
    text=$1
    shift
    expect 2 sherd --out bad cluster init --code 1+0 "$@"
    says "$text"
    [ ! -e bad ] || fail "something was written: $*"
}

echo '== bad input'
refuses '--hosts H1'
for hosts in '' a,,b 'a b' 0.0.0.0 :: 10.0.0.256 10.0.1 -oX '[::1' 'a";' '*:7500'; do
    refuses 'name or address' --hosts "$hosts"
done
for hosts in a: a:0 a:65536 a:x; do refuses 'a port is' --hosts "$hosts"; done
refuses 'the keeper needs' --hosts a:65535
refuses 'twice' --hosts db1,DB1:7500
refuses 'twice' --hosts 'fd00::1,[fd00:0::1]'
refuses 'a zone has' --hosts 'a=rack 1'
refuses 'at most 256' --hosts "$(seq -s, -f 'h%g' 257)"
refuses 'needs at least 6' --hosts a,b --code 4+2
refuses 'absolute' --hosts a --state-dir data
refuses 'a quote' --hosts a --state-dir '/a"b'
refuses 'only --out' --hosts a --from a.conf

echo '== a write that fails leaves nothing, and a folder with something in it is left alone'
# The limit of 512 bytes stops it at a node's key, when other folders have been written.
(ulimit -f 1 && expect 6 sherd cluster init --hosts a,b,c --code 2+1 --out bad) || exit 1
says 'cannot write in bad'
[ ! -e bad ] || fail "a part was left: $(find bad)"
mkdir -p full/admin
expect 6 sherd cluster init --hosts a --code 1+0 --out full
says 'is not empty'
[ "$(find full -mindepth 1)" = full/admin ] || fail "the folder was changed"

echo '== names, addresses and zones'
expect 0 sherd cluster init --hosts 'db1=a,10.0.0.2=b,fd00::3=c' --code 2+1 --name prod --out 'a b'
prints 'scp -rp a\ b/node-2 \[fd00::3\]:'
for line in 'cluster = "prod"' 'keeper = "tcp://db1:7599"' '"tcp://[fd00::3]:7500" zone = "c"'; do
    grep -qF "$line" 'a b/cluster.conf' || fail "cluster.conf lacks $line"
done

echo '== the files make a cluster, wherever their folders are moved'
port=$(random_port)
expect 0 sherd cluster init --hosts "127.0.0.1:$port,localhost:$((port + 1)),127.0.0.1:$((port + 2))" \
    --code 2+1 --state-dir "$work/data" --max-memory 128MiB --out made
prints 'sherd-server --config node-0/sherd.conf --init'
[ -z "$(find made -perm /077)" ] || fail "others have access to $(find made -perm /077)"
sed -n 's/.*\(secret[-a-z]*\|password\) = "\(.*\)"/\2/p' made/*/* >secrets
[ "$(sort -u secrets | wc -l)" -eq 8 ] || fail "expected 6 keys, a password and a jwt_secret"
! grep -qFf secrets "$out" made/cluster.conf || fail "a secret was printed, or is in cluster.conf"
mv made moved
mkdir -p data/node-0 data/node-1 data/node-2
serve moved/node-0/sherd.conf --init
serve moved/node-1/sherd.conf
serve moved/node-2/sherd.conf
expect 0 sherd status --conf moved/admin/sherd.conf --wait 30
prints 'secure: connections are encrypted'
expect 0 sherd set fruit cherry --conf moved/admin/sherd.conf
expect 0 sherd get fruit --credential moved/gateway/gateway.key
prints cherry
expect 3 sherd get fruit --conf moved/cluster.conf --timeout 30s
says 'SHERD_CREDENTIAL'
stop_all
! grep -qFf secrets log || fail "a secret was logged"

echo '== a cluster with data gets keys'
cluster_up --nodes 3 --code 2+1 --store disk
expect 0 sherd set fruit plum
expect 0 sherd status --wait 30
prints 'not secure'
! grep warning "$out" || fail "a cluster on loopback is warned of"
expect 0 sherd cluster init --from "$cluster/node-0.conf" --out keys
prints 'credential = "node.key"'
# shellcheck disable=SC2119 # the data stays
stop_servers
for number in 0 1 2; do
    cp -p "keys/node-$number/node.key" "$cluster/$number.key"
    echo "credential = \"$number.key\"" >>"$cluster/node-$number.conf"
    serve "$cluster/node-$number.conf"
done
expect 0 sherd status --conf keys/admin/sherd.conf --wait 30
expect 0 sherd get fruit --conf keys/admin/sherd.conf
prints plum
expect 3 sherd get fruit --timeout 30s
stop_all
