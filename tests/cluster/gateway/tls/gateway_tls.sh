#!/bin/sh
# gateway_tls.sh: TLS on every listener, the reload of the certificate, connections that never
# finish their handshake, and what the gateway needs in order to listen beyond loopback.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/../gateway.sh"

for name in first second; do
    expect 0 openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \
        -subj "/CN=$name" -addext subjectAltName=IP:127.0.0.1 \
        -out "$work/$name.crt" -keyout "$work/$name.pem"
done
cp "$work/first.crt" "$work/tls.crt"
cp "$work/first.pem" "$work/tls.pem"
tls="--tls-cert-path $work/tls.crt --tls-key-path $work/tls.pem"
cluster_up --nodes 3 --code 2+1

echo '== a certificate that cannot be used'
expect 6 "$gateway" --dir "$cluster" --redis 0 --tls-cert-path "$work/tls.crt"
says 'needs both'
expect 6 "$gateway" --dir "$cluster" --redis 0 --tls-cert-path "$work/tls.crt" \
    --tls-key-path "$work/second.pem"
says 'do not match'

# Starts a gateway on all addresses of an empty network namespace, and stops it once it listens.
listens_everywhere() {
    : >"$out"
    unshare -rn "$gateway" --dir "$cluster" --redis 0.0.0.0:0 "$@" >"$out" 2>"$err" &
    exposed=$!
    while [ ! -s "$out" ] && kill -0 $exposed 2>/dev/null; do sleep 0.02; done
    kill $exposed 2>/dev/null
    wait $exposed
}

echo '== beyond loopback'
# shellcheck disable=SC2086 # a list of options
if unshare -rn true; then
    listens_everywhere --security none || fail "--security none is not enough: $(cat "$err")"
    listens_everywhere --auth $tls || fail "sign-in and TLS are not enough: $(cat "$err")"
    for options in --auth "$tls"; do
        listens_everywhere $options && fail "$options alone is enough"
        grep -q 'cluster init' "$err" || fail "it does not say what to do: $(cat "$err")"
    done
fi

echo '== real clients'
# shellcheck disable=SC2086 # a list of options
ASAN_OPTIONS="${ASAN_OPTIONS:-}:quarantine_size_mb=4" gateway_up $tls \
    --redis 0 --memcached 0 --http 0 --redis "$work/redis" --http "$work/http"
expect 0 redis-cli --tls --cacert "$work/first.crt" -p "$REDIS_PORT" set fruit cherry
expect 0 curl -sf --cacert "$work/first.crt" "https://127.0.0.1:$HTTP_PORT/v1/namespaces/default/keys/fruit"
prints cherry

echo '== Unix sockets are not encrypted'
expect 0 redis-cli -s "$work/redis" get fruit
prints cherry
expect 0 curl -sf --unix-socket "$work/http" http://localhost/v1/namespaces/default/keys/fruit
prints cherry

WORK=$work GATEWAY_PID=$gateway_pid /usr/bin/python3 "$(dirname "$0")/tls.py" || fail tls.py
[ "$(grep -vc 'script:' "$work/gateway.log")" -lt 60 ] || fail "refusals fill the log"
