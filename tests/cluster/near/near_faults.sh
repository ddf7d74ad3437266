#!/bin/sh
# near_faults.sh: a near cache drops its values when it may have missed their changes. The gateway
# is stopped during each fault, and its bound is longer than the test waits.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/../gateway/gateway.sh"

read_key() {
    curl -sS -w ' %header{sherd-read}' "http://127.0.0.1:$HTTP_PORT/v1/namespaces/data/keys/fruit"
}

becomes() { # TEXT
    end=$(($(date +%s) + 20))
    until read_key >"$out" 2>"$err" && grep -qF "$1" "$out"; do
        [ "$(date +%s)" -lt $end ] || fail "the read gives '$(cat "$out")', and not '$1'"
        sleep 0.02
    done
}

unheard() { # FUNCTION, whose name becomes the value
    echo "== $1"
    kill -STOP "$gateway_pid"
    code=0
    (until_it_works sherd -n data set fruit "$1" && "$1") || code=1
    kill -CONT "$gateway_pid"
    [ $code -eq 0 ] || exit 1
    becomes "$1 local_hit"
}

restart() {
    for number in 0 1 2 3; do node stop $number; done
    expect 0 sherd cluster start --dir "$cluster"
}

# The keys are so long that their changes fill each node's buffer.
overflow() {
    python3 - "$work/files" <<'PY' || fail 'the files were not made'
import pathlib, sys
folder = pathlib.Path(sys.argv[1], *["d" * 200] * 3)
folder.mkdir(parents=True)
for number in range(8000):
    (folder / f"{number:0250}").write_text("v")
PY
    expect 0 sherd -n data import "$work/files"
}

move() {
    expect 0 sherd pool set some --nodes 2,3
    until_it_prints '"slots_outside": 0' sh -c "'$sherd' pool show some --json | python3 -m json.tool"
}

recreate() {
    expect 0 sherd ns drop data
    expect 0 sherd ns create data --code 1+1 --pool some
    expect 0 sherd -n data set fruit recreate
}

cluster_up --nodes 4 --code 1+1 --store disk
expect 0 sherd pool create some --nodes 0,1
expect 0 sherd ns create data --code 1+1 --pool some
expect 0 sherd -n data set fruit first
gateway_up --http 127.0.0.1:0 --near-cache 1M --near-staleness 60s
becomes 'first local_hit'

unheard restart
unheard overflow
unheard move
expect 0 sherd -n data set fruit moved
becomes 'moved local_hit'
unheard recreate

echo '== drop'
expect 0 sherd ns drop data
becomes NO_NAMESPACE
