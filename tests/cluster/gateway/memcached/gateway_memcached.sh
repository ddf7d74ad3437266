#!/bin/sh
# gateway_memcached.sh [--long]: memcached's three protocols, checked with memccapable, against a
# real memcached, and with client libraries. --long runs more random commands, and an outage.
# shellcheck disable=SC2119,SC2154 # sherd and out are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/../gateway.sh"

if ! command -v memcached >/dev/null || ! command -v memccapable >/dev/null ||
    ! /usr/bin/python3 -c 'import django, pymemcache'; then
    echo "this needs memcached, libmemcached-tools, python3-pymemcache and python3-django"
    exit 77
fi
[ "${1-}" != --long ] || export MEMCACHED_SEEDS=5 MEMCACHED_STEPS=3000
export SHERD="$sherd"

cluster_up
expect 0 sherd ns create short --default-ttl 500s --max-value 1000
gateway_up --ns short --memcached 127.0.0.1:0
export SHORT_PORT="$MEMCACHED_PORT"
gateway_up --memcached 127.0.0.1:0 --threads 2

memccapable -h 127.0.0.1 -p "$MEMCACHED_PORT" -t 30 >"$out" 2>&1 || fail "$(cat "$out")"
prints 'All tests passed'

PYTHONPATH=$(dirname "$0")
export PYTHONPATH
/usr/bin/python3 -m unittest test_comparison test_clients test_behaviour || fail "see above"

if [ "${1-}" = --long ]; then
    for number in 1 2 3 4; do node kill $number; done
    /usr/bin/python3 -m unittest test_outage || fail "see above"
fi
