#!/bin/sh
# What the Redis protocol does where a Redis server is no reference: several gateways, sherd's own
# tools and namespaces, and the limits.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

/usr/bin/python3 -c 'import redis' 2>/dev/null || { echo "python3-redis is not installed"; exit 77; }

cluster_up --nodes 3 --code 2+1
expect 0 sherd ns create brief --default-ttl 1h
gateway_up --ns brief --redis 127.0.0.1:0
export BRIEF_PORT="$REDIS_PORT"
gateway_up --redis 127.0.0.1:0
export OTHER_PORT="$REDIS_PORT"
gateway_up --redis 127.0.0.1:0 --threads 2

SHERD=$sherd /usr/bin/python3 tests/cluster/gateway/redis/test_redis.py ||
    fail "the checks of the Redis protocol"
