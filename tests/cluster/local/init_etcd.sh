#!/bin/sh
# init_etcd.sh: where 'cluster init' puts etcd, and that the commands which it prints give a cluster
# that outlives the host of its keeper.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../harness/by_hand.sh"
command -v etcd >/dev/null || { echo "no etcd"; exit 77; }
cd "$work" || exit 2

init() { # CODE OPTION...
    rm -rf made
    init_code=$1
    shift
    expect "$init_code" sherd cluster init --code 1+0 --out made "$@"
}
members_are() {
    found=$(cd made && find . -name etcd.yaml | sort | cut -d/ -f2 | xargs)
    [ "$found" = "$1" ] || fail "the members are in '$found', not in '$1'"
}

echo '== members go to different zones and hosts'
init 0 --hosts a,b,c,d
members_are 'node-0 node-1 node-2'
grep -qx 'etcd = "https://a:7600,https://b:7600,https://c:7600"' made/node-3/sherd.conf ||
    fail "node 3 does not know etcd"
[ "$(find made -name etcd-ca.key)" = made/admin/etcd-ca.key ] || fail "the authority's key is spread"
[ -z "$(find made/gateway -name 'etcd*')" ] || fail "the gateway can reach etcd"
init 0 --hosts a=x,b=x,c=y,d=y,e=z
members_are 'node-0 node-2 node-4'
init 0 --hosts a:1000,a:1001,b:1000
members_are 'node-0 node-1 node-2'
prints 'fewer than three hosts'
prints 'ports 1005 and 1006 of a'
init 0 --hosts a,b
members_are node-0
init 2 --hosts a:65533,b,c
says 'etcd needs the ports'

echo '== an etcd that exists, and members apart from the nodes'
init 0 --hosts a,b,c --etcd-urls 'https://e1:2379, HTTPS://e2:2379/'
members_are ''
expect 0 "$SHERD_SERVER" --config made/node-1/sherd.conf -n
for urls in '' e1:2379 http://e1:2379 'https://e1:2379"' 'https://u:p@e1:2379'; do
    init 2 --hosts a,b,c --etcd-urls "$urls"
    says '--etcd-urls must be'
done
init 0 --hosts a,b,c --etcd --etcd-urls https://e1:2379,https://e2:2379,https://e3:2379
members_are 'etcd-0 etcd-1 etcd-2'
for urls in https://e1:1,https://e2:1 https://e1:1,https://e1:2,https://e2:1 http://127.0.0.1:1; do
    init 2 --hosts a,b,c --etcd --etcd-urls "$urls"
    says 'one or three'
done

echo '== the printed commands'
port=$(random_port)
init 0 --hosts "127.0.0.1:$port,localhost:$((port + 1)),127.0.0.1:$((port + 2))" --code 1+2 --etcd \
    --state-dir "$work/data" --max-memory 128MiB
grep -E '^  (env|mkdir|sherd-server) ' "$out" >commands
mv made moved
cd moved || exit 2
while read -r program words; do
    # shellcheck disable=SC2086 # a list
    case $program in
    env) env $words >>../etcd.log 2>&1 & pids="$pids $!" ;;
    mkdir) mkdir $words ;;
    *) serve ${words#--config } ;;
    esac
done <../commands
export SHERD_CONF="$PWD/admin/sherd.conf"
expect 0 sherd status --wait 1min
expect 0 sherd set fruit cherry

echo "== the keeper's host fails"
[ "$(keeper_node)" = 0 ] || fail "node 0 has not made the cluster"
# shellcheck disable=SC2086 # three members, and then three servers
set -- $pids
kill -9 "$1" "$4"
pids="$2 $3 $5 $6"
until_it_works sherd ns set default --max-value 1MiB
expect 0 sherd get fruit
prints cherry
pids="$2 $3"
kill "$5" "$6"
for pid in "$5" "$6"; do wait "$pid" || fail "a server did not end in order"; done
