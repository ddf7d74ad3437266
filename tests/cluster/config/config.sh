#!/bin/sh
# config.sh: `sherd config` and SIGHUP change a running cluster, and the changes last.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

row() { tr -s ' ' <"$out" | grep -qxF -- "$1" || fail "no row '$1' in: $(cat "$out")"; }
hang_up() { kill -HUP "$(sherd cluster list --dir "$cluster" | awk -v n="$1" '$2 == n { print $NF }')"; }
lives() { # SECONDS KEY [OPTION...]
    seconds=$1
    shift
    expect 0 sherd ttl "$@" --json
    left=$(($(sed 's/.*"ttl_ms":\([0-9]*\).*/\1/' "$out") / 1000))
    [ $((left <= seconds && left > seconds - 60)) -eq 1 ] || fail "$1 lives for $left s"
}
one_key() { printf 'set a 1\ncommit\n' | sherd txn; }
transaction() { printf 'set a 1\nset b 2\ncommit\n' | sherd txn; }

cluster_up --nodes 3 --code 2+1 --store disk --max-memory 256M

echo '== a node setting wins over a cluster setting, and that over the file'
expect 0 sherd config list
row 'max_memory 256MiB file 0-2';        row 'enable_transactions true default 0-2'
expect 0 sherd config set MAX-MEMORY '0.5 g'
row 'max_memory 512MiB cluster 0-2'
expect 0 sherd config set max_memory 128M --node 1
expect 0 sherd config get max_memory
row 'max_memory 512MiB cluster 0,2';     row 'max_memory 128MiB node 1'
expect 0 sherd config get max_memory --node 1 --json
prints 134217728
expect 0 sherd config unset max_memory
row 'max_memory 256MiB file 0,2';        row 'max_memory 128MiB node 1'

echo '== mistakes are refused by name'
expect 2 sherd config set sync 100ms;    says 'sync is no run-time setting: change it in the file'
expect 2 sherd config get colour;        says "no setting 'colour'"
expect 2 sherd config set max_memory 64; says 'from 1MiB on'
expect 2 sherd config set default_ttl 5 --node 0;  says 'for the whole cluster'
expect 2 sherd config set log_level warn --node 3; says 'there is no node 3'
expect 2 sherd config set replication_factor 4;    says 'too few nodes'

echo '== default_ttl is for writes and namespaces without a TTL of their own'
expect 0 sherd config set replication_factor 3
expect 0 sherd ns create copies --default-ttl 100; prints '1+2'
expect 0 sherd config set default_ttl 5000
expect 0 sherd ns show default;          prints ' 5000 s '
expect 0 sherd set plain v;              lives 5000 plain
expect 0 sherd -n copies set own v;      lives 100 own -n copies
expect 0 sherd set lasting v --ttl 0;    expect 0 sherd ttl lasting --json; prints '"ttl_ms":null'
expect 0 sherd config unset default_ttl

echo '== transactions can be turned off, also for a client with an older map'
mkfifo "$work/script"
sherd txn --timeout 60s <"$work/script" >"$work/txn" 2>&1 &
exec 3>"$work/script"
printf 'get lasting\nset a 1\nset b 2\n' >&3
file_says "$work/txn" v
expect 0 sherd config set enable_transactions off
echo commit >&3
exec 3>&-
expect 3 wait $!
file_says "$work/txn" enable_transactions
expect 3 transaction;                    says enable_transactions
expect 3 one_key;                        says enable_transactions
expect 1 sherd get a

echo '== settings outlast a restart, and reach a node that was down'
node kill 2
expect 0 sherd config set scrub_rate 3M
prints 'do not answer: 2'
# shellcheck disable=SC2119 # the data stays
stop_servers
expect 0 sherd cluster up --dir "$cluster"
until_it_prints 'cluster  0-2' sherd config get scrub_rate
expect 0 sherd config list
row 'max_memory 128MiB node 1';          row 'enable_transactions false cluster 0-2'
expect 0 sherd config unset enable_transactions
expect 0 transaction

echo '== SIGHUP: a bad file changes nothing'
cp "$cluster/node-2.conf" "$work/good.conf"
printf 'recovery_rate = 5M\ndefault_ttl = soon\n' >>"$cluster/node-2.conf"
hang_up 2
file_says "$cluster/node-2.log" 'default_ttl = "soon": must be'
expect 0 sherd config get recovery_rate
! grep -q 5MiB "$out" || fail "a part of the bad file counts"

echo '== SIGHUP: the edit of any server reaches all clients'
cp "$work/good.conf" "$cluster/node-2.conf"
printf 'recovery_rate = 5M\r\nDefault_TTL = 2 h\r\nsync = 100ms\r\n' >>"$cluster/node-2.conf"
hang_up 2
file_says "$cluster/node-2.log" 'these changes need a restart: sync'
until_it_prints 'file     0-2' sherd config get default_ttl
expect 0 sherd config list
row 'recovery_rate 5MiB file 2';         row 'default_ttl 2h file 0-2'
expect 0 sherd set later v;              lives 7200 later

echo '== a restart with an older file takes nothing back, but an edit does'
node kill 1
node start 1
expect 0 sherd status --wait 60
expect 0 sherd config get default_ttl;   row 'default_ttl 2h file 0-2'
cp "$work/good.conf" "$cluster/node-2.conf"
hang_up 2
until_it_prints 'default  0-2' sherd config get default_ttl

echo '== log_level'
expect 0 sherd config set log_level error --node 0
expect 0 sherd config set scrub_rate 7M
file_says "$cluster/node-1.log" 'scrub_rate = 7MiB (source: cluster)'
! grep -q 7MiB "$cluster/node-0.log" || fail "node 0 logs below its level"
expect 0 sherd config unset log_level --node 0
file_says "$cluster/node-0.log" 'log_level = info'
