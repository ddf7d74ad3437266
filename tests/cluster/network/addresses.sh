#!/bin/sh
# addresses.sh: a cluster whose nodes go by a name, an IPv4 and an IPv6 address; and what a server
# says of an endpoint that is not its own.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

ipv6='[::1]'
if ! grep -qs '^0*1 ' /proc/net/if_inet6; then
    echo "this machine has no IPv6 on its loopback: that is left out"
    ipv6=127.0.0.1
fi

# A local cluster gives free ports and the files; its nodes start anew, under other addresses.
cluster_up --one-keeper --nodes 3 --code 2+1
for node in 0 1 2; do expect 0 sherd cluster kill $node --dir "$cluster"; done
rm -r "${cluster:?}"/keeper/*
sed -i -e '/^keeper\|^node 1/s/127\.0\.0\.1/localhost/' -e "/^node 2/s/127\\.0\\.0\\.1/$ipv6/" "$SHERD_CONF"
grep -q '^keeper.*localhost' "$SHERD_CONF" || fail "the keeper has no name"
# shellcheck disable=SC2016 # for that script: --config FILE, and not --keeper-lost
printf '#!/bin/sh\nexec "%s" "$1" "$2" --init\n' "$SHERD_SERVER" >"$work/init" && chmod +x "$work/init"
for node in 2 1; do node start $node; done # they answer, though there is no map yet
SHERD_SERVER=$work/init "$sherd" cluster start 0 --dir "$cluster" >/dev/null || fail "no keeper"
expect 0 sherd status --wait 30 --json
! grep -q '"bad_request":[1-9]' "$out" || fail "without a map a server takes another for itself"

# At 2+1 a write needs all three, and a rebuild the two others.
expect 0 sherd set fruit cherry
expect 0 sherd status --wait 30
prints "tcp://localhost:$((base_port + 1))"
prints "tcp://$ipv6:$((base_port + 2))"
expect 0 sherd cluster kill 1 --dir "$cluster"
expect 0 sherd cluster start 1 --dir "$cluster"
expect 0 sherd recover 1 --watch
expect 0 sherd cluster kill 2 --dir "$cluster"
expect 0 sherd get fruit
prints cherry

refuses() { # HOST TEXT: the last line of the log, which `cluster start` shows, has it
    printf 'store = memory\nsecurity = none\ncode = "1+0"\nnode 0 { endpoint = "tcp://%s:%d" }\n' \
        "$1" $((base_port + 2)) >"$work/one.conf"
    expect 6 timeout 60 "$SHERD_SERVER" --config "$work/one.conf" --self 0
    tail -n 1 "$err" | grep -qF -- "$2" || fail "the log does not end with '$2'"
}
refuses no..name 'no address was found' # so bad that no name server is asked
grep -qs 1 /proc/sys/net/ipv4/ip_nonlocal_bind || refuses 192.0.2.1 'Cannot assign requested address'
