# shellcheck shell=sh disable=SC2154 # work is lib.sh's
# redis_tests.sh - source it after gateway.sh.
#
#   redis_tests ARGUMENT...   starts a cluster and a gateway, and runs unittest in this folder
#
# The tests exit with 77 unless Debian's Redis and its clients are installed.
redis_tests() {
    for program in redis-server redis-cli redis-benchmark node; do
        command -v $program >/dev/null || { echo "$program is not installed" && exit 77; }
    done
    [ "$(command node -p 'parseInt(process.versions.node)')" -ge 26 ] || fail "the tests need Node.js 26"
    export NODE_PATH=/usr/share/nodejs
    /usr/bin/python3 -c 'import django_redis, redis' && [ -d $NODE_PATH/redis ] || exit 77

    cluster_up --nodes 3 --code 2+1
    gateway_up --redis 127.0.0.1:0 --threads 2
    (cd "$(dirname "$0")" && SHERD=$sherd /usr/bin/python3 -m unittest "$@") || fail "see above"
}
