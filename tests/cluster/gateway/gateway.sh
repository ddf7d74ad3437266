# shellcheck shell=sh disable=SC2154 # work and cluster are lib.sh's
# gateway.sh - for tests of the gateway; source it after lib.sh.
#
#   gateway_up OPTION...   starts a gateway for $cluster; give it addresses with port 0. It sets
#                          $gateway_pid, and exports REDIS_PORT, MEMCACHED_PORT and HTTP_PORT.
#   gateways_down          stops all, as is also done at the end; fails unless each ends in order
gateway=$SHERD_BUILD/client/gateway/sherd-gateway
gateway_pids=
export PYTHONDONTWRITEBYTECODE=1
export no_proxy='*' NO_PROXY='*'

gateway_port() { sed -n "s/^$1 127.0.0.1://p" "$work/gateway.out" | head -n 1; }

gateway_up() {
    : >"$work/gateway.out"
    "$gateway" --dir "$cluster" "$@" >"$work/gateway.out" 2>>"$work/gateway.log" &
    gateway_pid=$!
    gateway_pids="$gateway_pids $gateway_pid"
    until [ -s "$work/gateway.out" ]; do
        kill -0 $gateway_pid 2>/dev/null || fail "no gateway: $(tail "$work/gateway.log")"
        sleep 0.02
    done
    REDIS_PORT=$(gateway_port redis)
    MEMCACHED_PORT=$(gateway_port memcached)
    HTTP_PORT=$(gateway_port http)
    export REDIS_PORT MEMCACHED_PORT HTTP_PORT
}

gateways_down() {
    stopping=$gateway_pids
    gateway_pids=
    # shellcheck disable=SC2086 # a list
    [ -z "$stopping" ] || kill $stopping
    for pid in $stopping; do
        wait "$pid" && continue
        tail "$work/gateway.log" >&2
        echo "FAILED: a gateway did not end in order" >&2
        return 1
    done
}

trap 'was=$?; gateways_down || was=1; (exit $was); clean_up' EXIT
