#!/bin/sh
# A value of 1 GiB streams through HTTP, with and without Content-Length, in under 100 MiB. Then
# come the tests that wait for a timeout.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

cluster_up --store disk
# The sanitizer would otherwise keep 256 MiB of freed memory in each gateway that is measured.
export ASAN_OPTIONS="$ASAN_OPTIONS:quarantine_size_mb=4"
gateway_up --http 127.0.0.1:0
url=http://127.0.0.1:$HTTP_PORT/v1/namespaces/default/keys/large

head -c 1G /dev/urandom >"$work/value"
for source in "$work/value" -; do
    expect 0 curl -qfsS -T "$source" "$url" <"$work/value"
    curl -qfsS "$url" | cmp - "$work/value" || fail "the value differs"
    expect 0 curl -qfsS -X DELETE "$url"
done

peak_kib=$(awk '/^VmHWM/ { print $2 }' "/proc/$gateway_pid/status")
echo "peak memory of the gateway: $((peak_kib / 1024)) MiB"
[ "$peak_kib" -lt 102400 ] || fail "that is 100 MiB or more"

export HTTP_GATEWAY="$gateway" HTTP_CLUSTER="$cluster"
cd tests/cluster/gateway/http || exit 2
/usr/bin/python3 -m unittest test_slow_clients || fail "the Python tests"
