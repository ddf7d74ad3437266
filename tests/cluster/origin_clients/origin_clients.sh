#!/bin/sh
# origin_clients.sh: a namespace with an origin works alike through the library, the command line
# and each protocol of the gateway, in each write mode, and keeps its rules in a backup.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

command -v redis-cli >/dev/null || { echo "this needs redis-tools"; exit 77; }

origins=$work/origins
is() { [ "$(cat "$out")" = "$1" ] || fail "the output is not '$1': $(head -c 300 "$out")"; }
holds() { [ "$(cat "$origins/$1" 2>/dev/null)" = "$2" ]; }
origin_has() { holds "$@" || fail "the origin's $1 is not '$2'"; }
redis() { redis-cli -p "$REDIS_PORT" "$@"; }
memcached() { # one command, with \r\n as text
    /usr/bin/python3 -c 'import socket, sys
s = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 30)
s.sendall(sys.argv[2].replace("\\r\\n", "\r\n").encode() + b"\r\nquit\r\n")
print(s.makefile().read())' "$MEMCACHED_PORT" "$1"
}
http() { # PATH [OPTION...]; the status follows the body
    path=$1
    shift
    curl -s -m 60 -w ' status %{http_code}' "$@" "http://127.0.0.1:$HTTP_PORT/v1/namespaces$path"
}

mkdir -p "$origins/none" "$origins/through" "$origins/behind"
cluster_up --store disk --nodes 3 --code 2+1 --origin-dirs "$origins"

echo "== rules"
expect 2 sherd ns create bad --origin http://alice:hunter2@127.0.0.1/
! grep -q hunter2 "$err" || fail "the password is repeated"
expect 2 sherd ns create bad --origin ftp://127.0.0.1/
expect 2 sherd ns create bad --write through
says "needs an --origin"
expect 2 sherd ns create bad --kind cache --origin "file://$origins/none" --write behind
says "--tier disk"
expect 2 sherd ns create bad --hot 101%
expect 5 sherd ns create bad --origin "file://$work"
says "origin_dirs"
expect 2 sherd refresh key
says "has no origin"
expect 0 sherd ns create none --kind cache --evict LFU --origin "FILE://$origins/none "
expect 0 sherd ns create through --kind cache --origin "file://$origins/through" --write through
expect 0 sherd ns create behind --hot 25% --origin "file://$origins/behind" --write behind
prints "0 keys not yet written"

head -c 9000000 /dev/urandom >"$work/large"
for mode in none through behind; do
    echo "== the library and the command line, with --write $mode"
    "$SHERD_BUILD/tests/origin_library" "$SHERD_CONF" $mode "$origins/$mode" || fail "the library"
    printf old >"$origins/$mode/page"
    expect 0 sherd -n $mode get page
    is old
    printf new >"$origins/$mode/page"
    expect 0 sherd -n $mode refresh page
    expect 0 sherd -n $mode get page
    is new
    rm "$origins/$mode/page"
    expect 1 sherd -n $mode refresh page
    expect 1 sherd -n $mode get page
    cp "$work/large" "$origins/$mode/large"
    expect 0 sherd -n $mode get large --timeout 30s
    cmp "$out" "$work/large" || fail "the large value that was fetched differs"
    expect 0 sherd -n $mode set uploaded --file "$work/large" --timeout 30s
    [ $mode = none ] || until_it_works cmp "$origins/$mode/uploaded" "$work/large"
done
[ ! -e "$origins/none/uploaded" ] || fail "--write none has written"
expect 2 sherd -n through del --prefix s
origin_has through/set x

echo "== the gateway"
gateway_up --ns through --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --http 127.0.0.1:0 --threads 1
for key in r1 r2 r3 m1 h1; do printf 41 >"$origins/through/$key"; done
expect 0 redis incr r1
is 42
origin_has through/r1 42
expect 0 redis mget r2 missing r1
is "$(printf '41\n\n42')"
expect 0 redis mset a 1 b 2
is OK
origin_has through/b 2
expect 0 redis del a r3 missing
is 2
[ ! -e "$origins/through/r3" ] || fail "DEL has not reached the origin"
for command in "rename b c" "msetnx x 1 y 2" flushdb; do
    # shellcheck disable=SC2086 # a list of words
    expect 0 redis $command
    prints UNSUPPORTED
done
origin_has through/b 2
expect 0 memcached 'add m1 0 0 1\r\nx'
prints NOT_STORED
expect 0 memcached 'append m1 0 0 1\r\nx'
origin_has through/m1 41x
expect 0 http /through/keys/h1
is "41 status 200"
printf 43 >"$origins/through/h1"
expect 0 http /through/refresh/h1 -X POST
is " status 204"
expect 0 http /through/keys/h1
is "43 status 200"
expect 0 http /through/keys/h2 -T "$work/large"
cmp "$origins/through/h2" "$work/large" || fail "PUT has not reached the origin"
expect 0 http /behind/batch/put -d '{"items": [{"key": "a", "value": "1"}, {"key": "b", "value": "2"}]}'
prints "status 200"
until_it_works holds behind/b 2
expect 0 http /through/transaction -d '{"delete": ["b", "h1"]}'
prints UNSUPPORTED
expect 0 http ""
prints '"evict": "lfu"'

echo "== more than a cache holds"
mkdir "$origins/many"
for number in $(seq 12); do head -c 500000 /dev/urandom >"$origins/many/$number"; done
expect 0 sherd ns create many --kind cache --quota 2MiB --origin "file://$origins/many"
for number in $(seq 12) $(seq 12); do
    expect 0 sherd -n many get "$number" --timeout 30s
    cmp "$out" "$origins/many/$number" || fail "value $number differs"
done

echo "== MGET of values that the cache cannot keep"
mkdir "$origins/tight"
expect 0 sherd ns create tight --kind cache --quota 1MiB --origin "file://$origins/tight"
for number in $(seq 8); do head -c 400000 /dev/zero | tr '\0' "$number" >"$origins/tight/$number"; done
head -c 3000000 /dev/zero | tr '\0' 9 >"$origins/tight/9"
gateways_down || exit 1
gateway_up --ns tight --redis 127.0.0.1:0 --http 127.0.0.1:0 --threads 1
for _ in 1 2; do
    expect 0 redis mget 1 2 3 4 5 6 7 8 9
    [ "$(tr -d '\n' <"$out" | cksum)" = "$(cat "$origins"/tight/? | cksum)" ] ||
        fail "MGET: $(head -c 200 "$out")"
done

echo "== a gateway whose map is older than the origin, with a near cache"
mkdir "$origins/late"
printf fetched >"$origins/late/page"
expect 0 sherd ns create late
gateways_down || exit 1
gateway_up --ns late --redis 127.0.0.1:0 --http 127.0.0.1:0 --threads 1 --near-cache 1M
expect 0 redis get page
is ""
expect 0 sherd ns set late --origin "file://$origins/late" --write through
expect 0 redis set first 1
origin_has late/first 1
expect 0 redis get page
is fetched
printf refreshed >"$origins/late/page"
expect 0 sherd -n late refresh page
until_it_prints refreshed redis get page
expect 0 redis set page own
expect 0 redis get page
is own

echo "== a server that is down"
node kill 1
for number in $(seq 12); do
    printf %s "$number" >"$origins/none/late$number"
    expect 0 sherd -n none get "late$number" --timeout 30s
    is "$number"
done
node start 1

echo "== an origin that is down"
down=http://127.0.0.1:$((base_port + 19))/ # a port of this test on which nothing listens
expect 0 sherd ns create down --origin "$down" --write behind
expect 5 sherd -n down get key
says "origin"
expect 0 http /down/keys/key
prints "status 502"
expect 0 sherd -n down set key kept
expect 0 sherd -n down get key
is kept
expect 0 http /down/rules
prints '"unwritten": 1'
expect 3 sherd ns set down --origin none
says "first set only --write through"
expect 0 sherd ns set down --write through
prints "1 key not yet written"
expect 3 sherd ns set down --origin none
expect 3 sherd ns set down --write none
expect 0 sherd ns set down --write behind
expect 0 sherd ns drop down
gateways_down || exit 1

echo "== backup and restore"
until_it_prints '"unwritten":0' sherd ns show behind --json
cp "$out" "$work/rules"
expect 0 sherd backup "$work/archive" -n behind
expect 0 sherd ns drop behind
printf newer >"$origins/behind/b"
expect 0 sherd restore "$work/archive"
expect 0 sherd ns show behind --json
cmp "$out" "$work/rules" || fail "the rules differ: $(cat "$out")"
origin_has behind/b newer
expect 3 sherd ns set behind --origin none
expect 0 sherd ns set behind --write through
expect 0 sherd ns set behind --origin none
expect 0 sherd -n behind get b
is 2
