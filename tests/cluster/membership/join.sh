#!/bin/sh
# join.sh: nodes are added by a command and by --join, and the files of the others stay as they are.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../harness/lib.sh"
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/../failover/servers.sh"
# shellcheck source=tests/cluster/membership/joiners.sh
. "$here/joiners.sh"

describe ours 2+1 3
start 0 --keeper-dir "$work/keeper" --init
start 1
start 2
expect 0 sherd status --wait 60
fill

echo '== mistakes change nothing'
expect 2 sherd node add 127.0.0.1
says 'HOST:PORT'
expect 2 sherd node add "$(at 3)" --zone 'a b'
says 'a zone is'
expect 1 sherd node set 9 --weight 2
says 'no node 9'
expect 3 sherd node remove 2
says "the code 2+1 of the namespace 'default' needs 3 nodes"
expect 3 sherd node set 2 --endpoint "$(at 1)"
says 'is node 1 already'
expect 3 sherd node set 2 --endpoint "$(at 9)" --timeout 1s
says 'stop its server first'
fails_to_join 2 3 --weight 0
says '--weight must be'

echo '== a node that never starts is explained, is no spare, and can be removed'
for _ in 1 2; do
    expect 0 sherd node add "$(at 9)" --zone far --json
    prints '"node":3'
done
expect 5 sherd status
prints 'sherd node remove'
expect 3 sherd node drain 2
expect 0 sherd node remove "$(at 9)"
expect 0 sherd status --wait 60
! grep -q "$(at 9)" "$out" || fail "status shows a removed node"

echo '== a server without a file joins, and gets data'
join 4 1 --zone east --weight 2
has_slots 4
expect 0 sherd node list --json
prints '"zone":"east","weight":2,"state":"active"'
expect 0 sherd status --wait 60
intact

echo "== the keeper's old file does not undo that"
expect 0 sherd node set 1 --weight 3
stop 0
start 0 --keeper-dir "$work/keeper"
expect 0 sherd status --wait 60
signal HUP 0
file_says "$(log_of 0)" 'reload: read'
expect 0 sherd node set 1 --zone west
prints 'zone west, weight 3'

echo '== it restarts without its seed, and not at another endpoint'
stop 4
fails_to_join 6 4 --endpoint "$(at 8)"
says 'sherd node set 4 --endpoint'
join 4 15
file_says "$(log_of 4)" 'node 4 serves'
expect 0 sherd status --wait 60
intact
