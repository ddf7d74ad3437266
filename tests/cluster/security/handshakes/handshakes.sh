#!/bin/sh
# handshakes.sh [--full]: connections that never finish their handshake take little from a server,
# and keep nobody out. Refusals are logged at a bounded rate.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../../harness/lib.sh"

connections=1200
[ "${1-}" != --full ] || connections=10000

cluster_up --secure --code 1+1 --nodes 2 --store disk
expect 0 sherd set fruit cherry
pid=$(sherd cluster list --dir "$cluster" | awk '$1 == "node" && $2 == 0 { print $NF }')
log=$cluster/node-0.log

echo "== an unknown key"
# The key pair is the example of zmq_curve(7).
# shellcheck disable=SC2016 # the dollar signs are part of the key
sed -e 's|public-key = .*|public-key = "Yne@$w-vo<fVvi]a<NY6T1ed:M$fCG*[IaLV{hID"|' \
    -e 's|secret-key = .*|secret-key = "D:)Q[IlAW!ahhC2ac:9*A}h:p?([4%wOTJ%JR%cs"|' \
    "$cluster/admin.key" >"$work/unknown.key"
chmod 600 "$work/unknown.key"
! sherd --credential "$work/unknown.key" get fruit >"$out" 2>"$err" || fail "an unknown key got in"
file_says "$log" "refused a connection from 127.0.0.1: its key is unknown or revoked"

echo "== $connections connections of each kind, to the node's port and to the keeper's"
began=$(date +%s)
/usr/bin/python3 "$here/unfinished.py" "$pid" "$connections" "$base_port" $((base_port + 2)) \
    "$sherd" ${1+"$1"} || fail "unfinished handshakes"
lines=$(grep -c "refused a connection" "$log")
[ "$lines" -le $(($(date +%s) - began + 3)) ] || fail "$lines refusals were logged"

echo "== a node whose key is unknown says so"
node kill 1
{ sed '/^curve/,$d' "$cluster/node-1.key"; sed -n '/^curve/,$p' "$work/unknown.key"; } >"$work/node"
cat "$work/node" >"$cluster/node-1.key"
sherd cluster start 1 --dir "$cluster" >"$out" 2>"$err" &
starter=$!
file_says "$cluster/node-1.log" "does not accept the credential"
kill "$starter" 2>/dev/null
wait "$starter" || true
