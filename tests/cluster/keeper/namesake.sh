#!/bin/sh
# namesake.sh: an empty server to which a node's name means another machine reaches the keeper. It
# does not take that node's place; the node's next life does. Needs root, for /etc/hosts of its own.
if [ "${1-}" != --inside ]; then
    unshare --mount mount --bind /etc/hosts /etc/hosts || { echo "no mounts here"; exit 77; }
    exec unshare --mount "$0" --inside
fi
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

port=$(random_port)
export SHERD_CONF="$work/cluster.conf"
cat >"$SHERD_CONF" <<END
code = "1+0"
store = "memory"
keeper = "tcp://127.0.1.1:$port"
node 0 { endpoint = "tcp://127.0.1.2:$port" }
node 1 { endpoint = "tcp://n1:$port" }
node 2 { endpoint = "tcp://127.0.1.5:$port" }
END
echo '127.0.1.3 n1' >"$work/ours"
echo '127.0.1.4 n1' >"$work/theirs"
mount --bind "$work/ours" /etc/hosts || fail "no /etc/hosts"

pids=
# shellcheck disable=SC2086 # a list
end() { code=$?; kill -KILL $pids 2>/dev/null; (exit $code); clean_up; }
trap end EXIT

serve() { # HOSTS OPTION...
    hosts=$work/$1
    shift
    # shellcheck disable=SC2016 # for the inner shell
    unshare --mount sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$hosts" \
        "$SHERD_SERVER" --config "$SHERD_CONF" "$@" 2>>"$work/log" &
    pids="$pids $!"
}

serve ours --self 0 --init --keeper-dir "$work/keeper"
serve ours --self 2
last=$!
serve ours --self 1
ours=$!
expect 0 sherd status --wait 30
keys=$(seq 30)
for key in $keys; do expect 0 sherd set "$key" kept; done

echo '== it is refused, though the other nodes show it their map; no value is lost'
serve theirs --self 1
claim='node 1 is claimed by a new server that .* does not find at tcp://n1:'
status_says "$claim"
prints 'map 1, live 1'
for key in $keys; do expect 0 sherd get "$key"; prints kept; done

echo "== meanwhile the node's next life is taken up"
kill "$ours"
wait "$ours" || fail "node 1: $(tail -n 3 "$work/log")"
serve ours --self 1
status_says 'map 2, live 2'
status_says "$claim"
prints 'map 2, live 2'

echo '== a node to which that name means nobody is told of'
echo '127.0.1.9 n1' >"$work/wrong"
kill "$last"
wait "$last" || fail "node 2: $(tail -n 3 "$work/log")"
serve wrong --self 2
status_says 'warning: node 2 does not reach node 1, although'
! grep 'node 0 does not reach' "$out" || fail "one that reaches all is blamed"
