#!/bin/sh
# raft_upkeep.sh: a Raft namespace needs etcd and works after a migration to it. What has expired or
# was dropped leaves etcd. An etcd that has lost its data serves nothing until the recovery, after
# which no old version matches.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh
# shellcheck source=tests/cluster/harness/etcd.sh
. tests/cluster/harness/etcd.sh

etcd_holds() { # KEY...: each has two keys in etcd, and there are no others
    wanted_keys=$(printf '%s\n' "$@" "$@" | sort)
    deadline=$(($(date +%s) + 60))
    until [ "$(etcd_keys /sherd/ | sed -n 's|.*/raft/.*/[mv]/.*/||p' | sort)" = "$wanted_keys" ]; do
        [ "$(date +%s)" -lt $deadline ] || fail "etcd holds not just $*: $(etcd_keys /sherd/)"
        sleep 0.3
    done
}

etcd_up 1
cluster_up --nodes 3 --code 2+1

echo "== a folder, and then etcd"
expect 2 sherd ns create locks --engine raft
says etcd
expect 0 sherd keeper migrate --dir "$cluster" --etcd-urls "$etcd_urls"
for name in first locks last; do
    expect 0 sherd ns create $name --engine raft --timeout 60s
    expect 0 sherd -n $name set $name value --timeout 60s
done
expect 0 sherd -n locks set lasting value --ttl 1h
version=$(sed 's/^ok: version //' "$out")
expect 0 sherd status --wait 60

echo "== expired values and dropped namespaces"
# shellcheck disable=SC2046 # more keys and values than a page of the cleaner has
expect 0 sherd -n locks mset $(seq 130 | sed 's/.*/brief-& x/') --ttl 1s --timeout 60s
expect 0 sherd ns drop first
expect 0 sherd ns drop last
etcd_holds locks lasting

echo "== etcd loses its data"
etcd_up 1
for number in 0 1 2; do file_says "$cluster/node-$number.log" 'no map in /sherd/'; done
expect 5 sherd -n locks get lasting --timeout 1s
node kill 0
node start 0 # a local cluster passes --keeper-lost
expect 0 sherd status --wait 120
expect 0 sherd -n locks set lasting anew --timeout 60s
revision_of() { echo $((0x$(echo "$1" | cut -d- -f2))); }
[ "$(revision_of "$(sed 's/^ok: version //' "$out")")" -gt "$(revision_of "$version")" ] ||
    fail "the versions have gone back from $version: $(cat "$out")"
