#!/bin/sh
# near_gateway.sh: the gateway's near cache, `get -v`, and the counters of reads.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/../gateway/gateway.sh"

cluster_up --nodes 3 --code 1+2 --store disk
expect 0 sherd cluster down --dir "$cluster"
ports=
for number in 0 1 2; do
    echo "metrics_port = $((base_port + 10 + number))" >>"$cluster/node-$number.conf"
    ports="$ports $((base_port + 10 + number))"
done
expect 0 sherd cluster start --dir "$cluster"

echo '== mistakes in the options'
expect 2 "$gateway" --dir "$cluster" --redis 127.0.0.1:0 --near-cache 100KiB --threads 2
says '64KiB for each thread'
expect 2 "$gateway" --dir "$cluster" --redis 127.0.0.1:0 --near-cache 1M --near-staleness 1h
says 'from 10ms to 60s'

echo '== get -v'
expect 0 sherd set fruit cherry
expect 0 sherd get -v fruit
says 'remote hit'
expect 1 sherd get -v nothing
grep -q '^miss' "$err" || fail 'get -v does not name the miss'
head -c 5000000 /dev/zero >"$work/large"
expect 0 sherd set large --file "$work/large"
expect 0 sherd get --verbose large --out "$work/copy"
says 'skip'

echo '== the protocols'
gateway_up --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --http 127.0.0.1:0 --near-cache 1M \
    --near-staleness 60s
METRICS_PORTS=$ports SHERD=$sherd /usr/bin/python3 "$(dirname "$0")/near_gateway.py" ||
    fail near_gateway.py

echo '== a cached value is shown only to those who may read it'
gateways_down || exit 1
expect 0 sherd cluster down --dir "$cluster" --purge
cluster=
mkdir "$work/origin"
cluster_up --secure --nodes 3 --code 1+2 --origin-dirs "$work/origin"
expect 0 sherd set secret treasure
expect 0 sherd user add alice --role reader --ns default --out "$work/alice.key"
expect 0 sherd user add bob --role reader --ns default --prefix bob: --out "$work/bob.key"
gateway_up --redis 127.0.0.1:0 --near-cache 1M --near-staleness 60s
as() {
    user=$1
    shift
    REDISCLI_AUTH=$(sed -n 's/.*password = "\(.*\)"/\1/p' "$work/$user.key") \
        redis-cli -p "$REDIS_PORT" --user "$user" "$@"
}
expect 0 as alice -r 5 -i 0.05 get secret
prints treasure
as bob get secret >"$out" 2>&1
prints NOPERM
! grep -q treasure "$out" || fail "bob has read a key that is not his"

echo '== a namespace with an origin'
printf old >"$work/origin/page"
expect 0 sherd ns create site --kind cache --origin "file://$work/origin" --write through
expect 0 sherd -n site get -v page
says 'miss: the origin'
expect 0 sherd user add carol --role writer --ns site --out "$work/carol.key"
gateway_up --redis 127.0.0.1:0 --near-cache 1M --near-staleness 60s --ns site
expect 0 as carol -r 5 -i 0.05 get page
prints old
expect 0 as carol set page new
expect 0 as carol get page
prints new
