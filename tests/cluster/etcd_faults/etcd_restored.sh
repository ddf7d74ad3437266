#!/bin/sh
# etcd_restored.sh: no version is given out twice when etcd goes back to an older state, whether or
# not the server has been running meanwhile.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh
# shellcheck source=tests/cluster/harness/etcd.sh
. tests/cluster/harness/etcd.sh

# Sets $version, and fails unless its middle part is above the last one's.
write() {
    until_it_works sherd -n locks set lock "$1"
    version=$(sed 's/.*version \([0-9a-f-]*\).*/\1/' "$out")
    token=$((0x$(echo "$version" | cut -d- -f2)))
    [ $token -gt "${last:-0}" ] || fail "$version does not follow $last"
    last=$token
}

go_back() {
    etcd_kill 0
    rm -r "$work/etcd/0"
    cp -a "$work/copy" "$work/etcd/0"
    etcd_start 0
    etcd_wait
}

etcd_up 1
cluster_up --nodes 1 --code 1+0 --store disk
expect 0 sherd keeper migrate --dir "$cluster" --etcd-urls "$etcd_urls"
expect 0 sherd ns create locks --engine raft --timeout 30s
write saved
saved=$version
etcd_pause 0
cp -a "$work/etcd/0" "$work/copy"
etcd_resume 0
for i in $(seq 20); do write "ann$i"; done

go_back
until_it_prints saved sherd -n locks get lock
anns=$version
write bob
expect 3 sherd -n locks cas lock "$anns" stale

node kill 0
go_back
node start 0
until_it_prints saved sherd -n locks get lock
expect 0 sherd -n locks cas lock "$saved" "its version is as it was"
write cyd

# The steps of docs/raft.md, for a copy whose map is older than the node's.
expect 0 sherd ns create later --timeout 30s
go_back
status_says "newer than the keeper's"
prefix=$(etcd_keys /sherd/ | sed -n 's|/keeper/.*|/keeper|p' | head -n 1)
etcd_post kv/deleterange "{\"key\":\"$(printf %s/ "$prefix" | base64 -w0)\",
    \"range_end\":\"$(printf %s0 "$prefix" | base64 -w0)\"}" >/dev/null || fail "no delete"
node kill 0
node start 0 # a local server is given --keeper-lost
expect 0 sherd status --wait 60
until_it_prints saved sherd -n locks get lock
write dan
