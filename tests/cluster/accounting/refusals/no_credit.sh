#!/bin/sh
# Without credit, writes are refused and store nothing, while reads and deletes go on: in the
# command line, in transactions, for large values, with an origin, and through the gateway.
# shellcheck source=tests/cluster/s3/s3.sh
. tests/cluster/s3/s3.sh
needs redis-cli

is() { [ "$(cat "$out")" = "$1" ] || fail "the output is not '$1': $(head -c 300 "$out")"; }
refused() {
    expect 3 sherd "$@"
    says 'no credit'
}
is_refused() { "$@" 2>&1 | grep -q 'no credit'; }
redis() { expect 0 redis-cli -p "$REDIS_PORT" "$@"; }
memcached() { # commands, with \r\n as text
    expect 0 /usr/bin/python3 -c 'import socket, sys
s = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 30)
s.sendall(sys.argv[2].replace("\\r\\n", "\r\n").encode() + b"\r\nquit\r\n")
print(s.makefile().read())' "$MEMCACHED_PORT" "$1"
}
s3() { # Python, with the client `s3` and the module s3test
    expect 0 s3_python -c "import s3test; s3 = s3test.client(); $1"
}

origin=$work/origin
mkdir "$origin"
head -c 9000000 /dev/urandom >"$work/large"
printf old >"$origin/page"
cluster_up --store disk --nodes 4 --code 2+1 --origin-dirs "$origin"
expect 0 sherd ns create data
expect 0 sherd ns create front --kind cache --origin "file://$origin" --write through
s3_up --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --ns data
s3 "s3.create_bucket(Bucket='bucket')"
s3 "s3.put_object(Bucket='bucket', Key='big', Body=bytes(3 << 20))"
for key in a b c d e f g; do expect 0 sherd -n data set $key old; done
expect 0 sherd -n data set big --file "$work/large"
expect 0 sherd accounting on --price-mib-hour 1000 --price-write 10
expect 0 sherd tenant create acme --namespaces data,front

echo '== the command line'
refused -n data set new value
refused -n data set a new
refused -n data incr count
refused -n data set new --file "$work/large"
expect 1 sherd -n data get new
expect 0 sherd -n data get a
is old
expect 0 sherd -n data get big
cmp -s "$out" "$work/large" || fail "the large value differs"
expect 0 sherd -n data del a
expect 0 sherd -n data del big
expect 0 sherd set free value

echo '== Redis, with transactions, and memcached'
redis set b new
prints 'ERR NO_CREDIT'
redis mset b new c new
prints 'ERR NO_CREDIT'
redis get b
is old
redis del b c
is 2
memcached 'set d 0 0 3\r\nnew\r\nget d'
prints 'SERVER_ERROR'
prints 'no credit'
! grep -q old "$out" || fail "a set that failed has left the old value"
memcached 'delete g'
prints DELETED

echo '== S3'
s3 "print(s3test.request('PUT', '/bucket/small', body=b'x'))"
prints 'status=402'
prints PaymentRequired
s3 "print(s3test.request('PUT', '/bucket/other', body=bytes(3 << 20)).status)"
is 402
s3 "print(len(s3.get_object(Bucket='bucket', Key='big')['Body'].read()))"
is 3145728
s3 "s3.delete_object(Bucket='bucket', Key='big')"
s3 "print(s3.list_objects_v2(Bucket='bucket')['KeyCount'])"
is 0

echo '== an origin'
expect 0 sherd -n front get page
is old
refused -n front set page new
[ "$(cat "$origin/page")" = old ] || fail "the refused write reached the origin"
expect 0 sherd -n front del page
[ ! -e "$origin/page" ] || fail "the delete did not reach the origin"

echo '== a restarted server lets nothing through'
for id in 0 1 2 3; do
    node kill $id
    node start $id
done
until_it_works is_refused sherd -n data set e new
expect 0 sherd -n data get e
is old

echo '== credit for exactly one write'
expect 0 sherd tenant renew acme --price-mib-hour 0
expect 0 sherd tenant show acme --json
debt=$(python3 -c 'import json, sys; print(-json.load(sys.stdin)["available"])' <"$out")
expect 0 sherd credit add acme $((debt + 10))
expect 0 sherd -n data set e new
until_it_works is_refused sherd -n data set f new
