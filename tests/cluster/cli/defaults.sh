#!/bin/sh
# defaults.sh: a cluster keeps its data unless somebody has chosen memory.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 3 --code 2+1 # finds free ports
up() { expect 0 sherd cluster up --dir "$cluster" --base-port "$base_port" --nodes 3 --code 2+1 "$@"; }

echo '== a cluster in memory stays so when it is started again'
for number in 0 1 2; do node kill $number; done
up;                                      prints "data in memory only"
stop_servers --purge;                    prints "the data is gone"

echo '== a new cluster is on disk'
up;                                      prints "data on disk"
expect 0 sherd set k precious
stop_servers;                            prints "the data stays"
up --store lmdb;                         prints "with what they had"
expect 0 sherd get k;                    prints precious
node wipe 2
[ -d "$cluster/node-2.state" ] || fail "wipe has left no state_dir"
rmdir "$cluster/node-2.state" || fail "wipe has left something in the state_dir"
node start 2
expect 0 sherd status --wait 30
stop_servers

echo '== a server must be told where to keep its data'
grep -v '^store' "$cluster/cluster.conf" >"$work/plain.conf"
expect 2 timeout 10 "$SHERD_SERVER" --config "$work/plain.conf" --self 1
says 'state_dir = '; says 'store = "memory"'

echo '== state_dir alone means the disk, and may begin with a tilde'
cp "$work/plain.conf" "$cluster/cluster.conf"
sed -i "s|\"$work/|\"~/|" "$cluster"/node-*.conf
export HOME="$work"
cd "$work" || fail "no folder"
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd get k;                    prints precious
[ ! -e "$work/~" ] || fail "there is a folder named ~"
