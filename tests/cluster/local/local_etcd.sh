#!/bin/sh
# local_etcd.sh: 'cluster up --etcd' and the other cluster commands look after three etcd members.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
command -v etcd >/dev/null || { echo "no etcd"; exit 77; }

members_running() {
    expect 0 sherd cluster list --dir "$cluster"
    [ "$(grep -c '^  etcd-[0-2]  *running' "$out")" = "$1" ] || fail "not $1 members: $(cat "$out")"
}
ask() { # PORT OPTION...
    url=https://127.0.0.1:$1/version
    shift
    curl -fsS --http1.1 --noproxy '*' --max-time 30 --cacert "$cluster/etcd-ca.pem" "$@" "$url" >"$out" 2>"$err"
}

echo '== without the program, nothing is left but a log'
expect 6 env SHERD_ETCD="$work/none" "$sherd" cluster up --etcd --dir "$work/failed" \
    --base-port "$(random_port)"
says 'etcd-server'
[ -z "$(find "$work/failed" -type f ! -name '*.log')" ] || fail "left: $(ls "$work/failed")"

echo '== with keys, only the owner of the folder gets in'
cluster_up --nodes 3 --code 1+2 --store disk --etcd --secure
prints "https://127.0.0.1:$((base_port + 7))"
[ ! -e "$cluster/keeper" ] || fail "the keeper has a folder"
[ -z "$(find "$cluster"/etcd-*.key "$cluster"/etcd-*.state -maxdepth 0 -perm /077)" ] ||
    fail "others may read etcd's keys or data"
for port in $(seq $((base_port + 7)) $((base_port + 12))); do
    ask "$port" --cert "$cluster/etcd-client.pem" --key "$cluster/etcd-client.key" ||
        fail "port $port refuses the servers"
    ! ask "$port" || fail "port $port admits anybody"
done
expect 0 sherd set fruit cherry

echo '== the keeper and a member die'
node kill etcd-0
node kill "$(keeper_node)"
expect 6 sherd cluster kill etcd-0 --dir "$cluster"
members_running 2
until_it_works sherd ns set default --max-value 1MiB
expect 0 sherd cluster start --dir "$cluster"
members_running 3

echo '== down and up'
# shellcheck disable=SC2119 # the data stays
stop_servers
members_running 0
expect 0 sherd cluster up --dir "$cluster"
members_running 3
expect 0 sherd ns show default
prints " 1024 KiB"
expect 0 sherd get fruit --timeout 1min
prints cherry

echo '== a purge removes them'
pids=$(cat "$cluster"/etcd-*.pid)
stop_servers --purge
for pid in $pids; do
    ! grep -qs etcd "/proc/$pid/cmdline" || fail "a member still runs"
done
[ -z "$(find "$cluster" -mindepth 1 ! -name '*.log')" ] || fail "left: $(ls "$cluster")"
