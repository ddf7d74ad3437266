#!/bin/sh
# raft_clients.sh: a Raft namespace works through the library, the command line and each protocol of
# the gateway, with the cluster's users, and refuses by name what it lacks.
# shellcheck source=tests/cluster/raft/raft.sh
. tests/cluster/raft/raft.sh

conf() { sherd -n conf "$@"; }
is() { [ "$(cat "$out")" = "$1" ] || fail "the output is not '$1': $(head -c 300 "$out")"; }
password_of() { sed -n 's/.*password = "\(.*\)"/\1/p' "$work/$1.key"; }
redis() { REDISCLI_AUTH=$(password_of "$user") redis-cli -p "$REDIS_PORT" --user "$user" "$@"; }
http() { # PATH [OPTION...]; the status follows the body
    path=$1
    shift
    curl -s -m 20 -u "$user:$(password_of "$user")" -w ' status %{http_code}' "$@" \
        "http://127.0.0.1:$HTTP_PORT/v1/namespaces/conf/$path"
}
memcached() {
    /usr/bin/python3 tests/cluster/raft/memcached_client.py \
        "$MEMCACHED_PORT" "$user $(password_of "$user")"
}

raft_up --secure

echo "== namespaces"
prints raft
expect 0 sherd ns show conf --json
prints '"engine":"raft"'
prints '"max_value":262144'
expect 0 sherd ns show default --json
prints '"engine":"ec"'
for option in "--code 2+1" "--kind cache" "--tier memory" "--quota 1M" "--compress lz4" \
    "--min-shards 2" "--evict lru" "--shed-parity on" "--max-value 1MiB"; do
    # shellcheck disable=SC2086 # an option and its value
    expect 2 sherd ns create other --engine raft $option
    says "${option% *} "
done
expect 2 sherd ns set conf --quota 1M
says "--quota does not go with the engine raft"
expect 2 sherd ns create other --engine paxos
says "ec or raft"
expect 0 sherd ns create brief --engine RAFT --max-value 4 --default-ttl 1h
expect 0 sherd -n brief set key 1234
expect 0 sherd -n brief ttl key
grep -qE '^3[56][0-9][0-9]([.]|$)' "$out" || fail "no default expiry: $(cat "$out")"
expect 2 sherd -n brief append key 5
expect 0 sherd ns drop brief
expect 0 sherd ns create brief --engine raft
expect 1 sherd -n brief get key
expect 0 sherd status --wait 60

echo "== library"
"$SHERD_BUILD/tests/raft_library" "$SHERD_CONF" brief || fail "see above"

echo "== command line"
expect 0 conf cas leader none ann --attr since=today
version=$(sed 's/^ok: version //' "$out")
expect 3 conf cas leader none bob
says "$version"
expect 0 conf attrs leader
is since=today
expect 0 conf cas leader "$version" bob
expect 3 conf cas leader "$version" cy
expect 0 conf incr count 41
expect 0 conf scan
[ "$(sort "$out" | tr '\n' ' ')" = "count leader " ] || fail "scan: $(cat "$out")"
expect 1 sherd get leader
expect 0 conf set lease x --ttl 300ms
deadline=$(($(date +%s) + 60))
until conf cas lease none y >"$out" 2>&1; do
    [ "$(date +%s)" -lt $deadline ] || fail "the value does not expire"
done
head -c 262144 /dev/urandom >"$work/largest"
expect 0 conf set largest --file "$work/largest"
expect 0 conf get largest
cmp "$out" "$work/largest" || fail "the largest value has changed"
for size in 262145 5000000; do
    head -c $size /dev/zero >"$work/large"
    expect 2 conf set largest --file "$work/large"
    says "256 KiB"
done
expect 0 conf del --prefix l
expect 1 conf get leader
for command in "explain count" du "watch --limit 1"; do
    # shellcheck disable=SC2086 # a list of words
    expect 2 conf $command --json
    prints UNSUPPORTED
done
printf 'set count 0\ncommit\n' | expect 2 conf txn --json || exit 1
prints UNSUPPORTED
printf 'set plain 1\nuse conf\nset count 0\ncommit\n' | expect 2 sherd txn --json || exit 1
prints UNSUPPORTED
expect 1 sherd get plain

echo "== users"
expect 0 sherd user add writer --role writer --ns conf --out "$work/writer.key"
expect 0 sherd user add reader --role reader --out "$work/reader.key"
expect 0 sherd user add other --role writer --ns default --out "$work/other.key"
expect 0 conf incr count --credential "$work/writer.key"
expect 0 conf get count --credential "$work/reader.key"
is 42
expect 3 conf incr count --credential "$work/reader.key"
says "access denied"
expect 3 conf del count --credential "$work/reader.key"
says "access denied"
expect 3 conf get count --credential "$work/other.key"
expect 3 conf scan --credential "$work/other.key"

gateway_up --ns conf --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --http 127.0.0.1:0 --threads 1
user=writer

echo "== Redis"
expect 0 redis incr count
is 43
expect 0 redis set lock me nx ex 100
is OK
expect 0 redis set lock you nx
is ""
expect 0 redis eval "if redis.call('get', KEYS[1]) == ARGV[1] then
    return redis.call('del', KEYS[1]) end" 1 lock me
is 1
expect 0 redis eval "redis.call('set', KEYS[1], 1) return redis.call('del', KEYS[1])" 1 lock
is 1
expect 0 redis hset hash field value
expect 0 redis expire hash 100
expect 0 redis hget hash field
is value
seq 40 | sed 's/.*/set many:& x/' | redis --raw >"$out"
expect 0 redis --scan --pattern 'many:*'
[ "$(sort "$out")" = "$(seq 40 | sed 's/^/many:/' | sort)" ] || fail "SCAN: $(cat "$out")"
for command in "mset a 1 b 2" "mget a b" "rename count other"; do
    # shellcheck disable=SC2086 # a list of words
    expect 0 redis $command
    prints "ERR UNSUPPORTED"
done
expect 0 redis -x set large <"$work/largest"
is OK
expect 0 redis append large x
prints "exceeds maximum allowed size (262144 bytes)"

echo "== memcached"
expect 0 memcached

echo "== HTTP"
expect 0 http keys/page -X PUT -H 'Content-Type: text/html' -H 'If-None-Match: *' -d '<p>' -i
prints "status 204"
tag=$(tr -d '\r' <"$out" | sed -n 's/^ETag: //p')
expect 0 http keys/page -i
prints "Content-Type: text/html"
prints "ETag: $tag"
for status in 204 412; do
    expect 0 http keys/page -X PUT -H "If-Match: $tag" -d '<b>'
    prints "status $status"
done
expect 0 http 'keys?prefix=many:&limit=30'
cursor=$(sed -n 's/.*"cursor": *"\([^"]*\)".*/\1/p' "$out")
cp "$out" "$work/pages"
http "keys?prefix=many:&cursor=$cursor" >>"$work/pages"
[ "$(grep -o 'many:[0-9]*' "$work/pages" | sort)" = "$(seq 40 | sed 's/^/many:/' | sort)" ] ||
    fail "listing: $(cat "$work/pages")"
expect 0 http keys/page -T "$work/large"
prints "status 413"
expect 0 http batch/put -d '{"items": [{"key": "a", "value": "1"}, {"key": "b", "value": "2"}]}'
prints UNSUPPORTED
prints "status 400"
expect 0 http changes
prints UNSUPPORTED
user=reader
expect 0 http keys/page -X DELETE
prints "status 403"
expect 0 http keys/page
prints "<b> status 200"
user=writer
expect 0 redis flushdb
expect 0 conf scan
is ""
