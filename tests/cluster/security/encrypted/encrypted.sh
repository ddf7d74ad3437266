#!/bin/sh
# encrypted.sh: a capture of the traffic of a cluster with keys holds no key or value. As a control,
# that of a cluster without keys holds both. It needs root and tcpdump.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
if [ "$(id -u)" -ne 0 ] || ! command -v tcpdump >/dev/null; then
    echo "this needs root and tcpdump"
    exit 77
fi

capture() { # OPTION... of the cluster
    cluster_up --nodes 2 --code 1+1 "$@"
    : >"$work/tcpdump.log"
    tcpdump -i lo -U --immediate-mode -w - "tcp portrange $base_port-$((base_port + 19))" \
        >"$work/traffic" 2>"$work/tcpdump.log" &
    capturer=$!
    (
        file_says "$work/tcpdump.log" listening
        expect 0 sherd set a-telling-key a-telling-value
        expect 0 sherd get a-telling-key
        # What follows the traffic shows that all of it has been written.
        python3 -c "import socket; socket.create_connection(('127.0.0.1', $base_port)).send(b'the-end')"
        file_says "$work/traffic" the-end
    )
    code=$?
    kill "$capturer"
    wait "$capturer"
    [ "$code" -eq 0 ] || exit 1
    seen=$(grep -aoE 'a-telling-(key|value)' "$work/traffic" | sort -u | wc -l)
    stop_servers --purge
    cluster=
}

capture
[ "$seen" -eq 2 ] || fail "the capture misses what is sent in the clear"
capture --secure
[ "$seen" -eq 0 ] || fail "a key or a value was sent in the clear"
