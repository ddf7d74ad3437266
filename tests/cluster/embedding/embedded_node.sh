#!/bin/sh
# embedded_node.sh HOST: a node inside host.c keeps its data over a restart, reports mistakes without
# ending the program, and leaves the process alone.
# shellcheck disable=SC2016 # the backquotes are text
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
host=$1
port=$(random_port)
export SEEDS="tcp://127.0.0.1:$port"
one() { "$host" "$@" "nodes=$SEEDS" code=1+0 max_memory=256MiB; }

echo "== the library defines only its own functions, and the lock that it shares with libsherd"
nm -D --defined-only "$SHERD_BUILD/server/embed/libsherd-node.so" >"$work/symbols"
grep -q sherd_embedded_start "$work/symbols" || fail "the symbols were not listed"
if grep -Ev 'sherd_embedded_|sherd_conf_lock|SHERD_(NODE_)?0| (_end|_edata|__bss_start)$' "$work/symbols"; then
    fail "it exports more"
fi

echo "== a restart within one process"
# A node that tried to notify the service manager would warn that there is none.
export NOTIFY_SOCKET="$work/no-manager"
expect 0 one cycle self=0 "state_dir=$work" "keeper_dir=$work/keeper"
if grep 'service manager' "$err"; then fail "it speaks for the program"; fi

echo "== a failure ends only the node"
expect 0 one fail self=0 "state_dir=$work" "keeper_dir=$work/keeper"

echo "== mistakes"
refuses() { # TEXT COMMAND...
    text=$1
    shift
    expect 0 "$@"
    prints "refused with $text"
}
refuses 'EINVAL: give a file' "$host" once
refuses "EINVAL: 'colour' is not a setting" one once colour=red
refuses 'EINVAL: which node' one once store=memory
refuses 'EINVAL: set `state_dir`' one once self=0
refuses 'EINVAL: store' one once self=0 store=paper
refuses EPERM "$host" once "nodes=0.0.0.0:$port" code=1+0 self=0 store=memory
expect 0 one once self=0 "state_dir=$work/missing"
prints 'ended with E'
