#!/bin/sh
# Every Redis and memcached command, with no sign-in, a wrong password, a revoked and a rotated
# user, each role, another namespace's user and a user with a prefix.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

if ! command -v memccat >/dev/null || ! /usr/bin/python3 -c 'import redis'; then
    echo "this needs libmemcached-tools and python3-redis"
    exit 77
fi

cluster_up --secure --nodes 3 --code 2+1
gateway_up --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --threads 2

tests=tests/cluster/gateway
export PYTHONPATH="$tests/access:$tests/memcached:$tests/redis_clients"
SHERD=$sherd GATEWAY=$gateway CLUSTER=$cluster WORK=$work /usr/bin/python3 -m unittest \
    test_redis_access test_memcached_access test_gateway_access || fail "see above"
