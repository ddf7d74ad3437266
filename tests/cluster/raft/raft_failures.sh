#!/bin/sh
# raft_failures.sh: increments and a lock in a Raft namespace stay exact while servers and etcd's
# leader are killed. Without etcd, the namespace says so, and the others go on.
# shellcheck source=tests/cluster/raft/raft.sh
. tests/cluster/raft/raft.sh

etcd_leader() {
    member=0
    for url in $(sed -n 's/^etcd = "\(.*\)"/\1/p' "$cluster/etcd.conf" | tr , ' '); do
        curl -fs -m 3 "$url/v3/maintenance/status" -d '{}' |
            grep -q '"member_id": *"\([0-9]*\)".*"leader": *"\1"' && echo $member && return
        member=$((member + 1))
    done
    return 1
}

goes_on() {
    goal=$(($(cat "$work/progress") + 10))
    deadline=$(($(date +%s) + 60))
    until [ "$(cat "$work/progress")" -ge $goal ]; do
        kill -0 "$contenders" 2>/dev/null || fail "the contenders have failed"
        [ "$(date +%s)" -lt $deadline ] || fail "no progress $1"
        sleep 0.05
    done
}

raft_up --store disk
ports=
for _ in 1 2; do
    gateway_up --ns conf --redis 127.0.0.1:0 --threads 1
    ports="$ports $REDIS_PORT"
done
echo 0 >"$work/progress"
# shellcheck disable=SC2086 # a list
timeout 170 /usr/bin/python3 tests/cluster/raft/contenders.py "$work" $ports &
contenders=$!
goes_on "at the start"

echo "== each server is killed, so each gateway loses the one that it uses"
for number in 0 1 2; do
    node kill $number
    goes_on "without node $number"
    node start $number
done

echo "== etcd's leader is killed, and a server"
leader=$(etcd_leader) || fail "etcd has no leader"
node kill "etcd-$leader"
node kill 1
goes_on "without etcd's leader"
node start 1
: >"$work/stop"
wait "$contenders" || fail "see above"
expect 0 sherd -n conf get count
count=$(cat "$out")
status_says healthy

echo "== without a majority of etcd"
node kill "etcd-$(((leader + 1) % 3))"
expect 5 sherd -n conf get count --timeout 1s
says "a majority of etcd"
expect 0 sherd set plain value
expect 0 sherd cluster start --dir "$cluster"
expect 0 sherd -n conf get count --timeout 60s
prints "$count"
