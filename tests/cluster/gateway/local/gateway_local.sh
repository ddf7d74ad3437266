#!/bin/sh
# gateway_local.sh: `sherd cluster` starts, lists and stops a gateway, and leaves nothing running
# after a failed start. Commands reach the same cluster by --seeds.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
unset SHERD_GATEWAY
export no_proxy='*'

local_cluster() { sherd cluster "$@" --dir "$cluster"; }
redis() { redis-cli -p $((base_port + 3)) "$@"; }
is_unlocked() { ! sherd cluster list --dir "$1" 2>&1 | grep -q ' pid '; }

echo "== up"
cluster_up --nodes 2 --code 1+1 --store disk --gateway
prints "redis-cli -p $((base_port + 3))"
prints "memcached  127.0.0.1:$((base_port + 4))"
prints "$(grep AWS_SECRET_ACCESS_KEY= "$cluster/s3.env")"
[ "$(stat -c %a "$cluster/s3.env")" = 600 ] || fail "others can read s3.env"
cp "$cluster/s3.env" "$work/s3.env"
url=$(sed -n 's/.* curl \(.*\)KEY$/\1/p' "$out")
expect 0 redis set fruit cherry
expect 0 curl -fsS "${url}fruit"
prints cherry
expect 0 memccat --servers=127.0.0.1:$((base_port + 4)) fruit
prints cherry
expect 0 local_cluster list
prints "pid $(cat "$cluster/gateway.pid")  redis 127.0.0.1:$((base_port + 3))"

echo "== --seeds"
seeds=tcp://127.0.0.1:$base_port,tcp://127.0.0.1:$((base_port + 1))
expect 0 sherd set nut almond --seeds "$seeds"
expect 0 redis get nut
prints almond
expect 0 sherd ns list --seeds "$seeds"
prints default
expect 0 sherd status --seeds "$seeds" --wait 60
expect 2 sherd cluster list --seeds "$seeds"
says "local clusters only"
expect 2 sherd get nut --seeds "$seeds" --dir "$cluster"
says "give only one"
expect 2 sherd get nut --seeds "127.0.0.1:$base_port"
says "tcp://HOST:PORT"

echo "== a gateway that was killed"
kill -9 "$(cat "$cluster/gateway.pid")"
until_it_prints '"gateway":{"pid":null,"state":"stopped"' local_cluster list --json
expect 0 local_cluster start --gateway
expect 0 redis get fruit
prints cherry

echo "== a gateway without servers"
node kill 0
node kill 1
expect 6 local_cluster up
says "0 of 2 nodes, and the gateway"
expect 0 local_cluster down
prints "the gateway stopped"
tail -n 3 "$cluster/gateway.log" | grep -q stopping || # S3's threads may log after it.
    fail "the gateway did not end in order: $(tail -n 5 "$cluster/gateway.log")"
expect 1 redis ping

echo "== failed starts"
export SHERD_GATEWAY=false
expect 6 local_cluster up --gateway
says "the gateway ended at once"
is_unlocked "$cluster" || fail "something is still running"
printf '#!/bin/sh\nexit 1\n' >"$work/not-executable"
SHERD_GATEWAY=$work/not-executable
expect 6 sherd cluster up --gateway --dir "$work/new" --nodes 1 --code 1+0 --base-port "$base_port"
says "SHERD_GATEWAY names another"
[ ! -e "$work/new/cluster.conf" ] || fail "the new cluster was not removed"
unset SHERD_GATEWAY
expect 2 sherd cluster up --gateway --dir "$work/new" --base-port 65527
says "65535"

echo "== up again, on the ports that the failed starts have freed"
expect 0 local_cluster up --gateway --json
cmp "$cluster/s3.env" "$work/s3.env" || fail "the settings for S3 have changed"
prints "\"s3\":\"$(sed -n 's|.*AWS_ENDPOINT_URL=http://||p' "$work/s3.env")\""
prints "\"http\":\"127.0.0.1:$((base_port + 5))\""
expect 0 curl -fsS "${url}nut"
prints almond
