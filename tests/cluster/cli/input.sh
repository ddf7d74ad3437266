#!/bin/sh
# input.sh: scripts, options and workload files are understood as people save and type them.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 3 --code 2+1 --max-memory '64 mb'

echo '== transaction scripts'
run_script() { printf %b "$1" | sherd txn; }
sets() { # VALUE SCRIPT: the script gives `k` exactly this value, and deletes `old`
    expect 0 sherd mset k 0 old x
    expect 0 run_script "$2"
    expect 0 sherd get k --json;               prints "\"value\":\"$1\""
    expect 1 sherd get old
}
sets 90 'set k 90\r\ndel old\r\n\r\ncommit\r\n'
sets 90 '\0357\0273\0277set k 90\ndel old\ncommit'
sets 90 '# a transfer\n  # set k 1\nSET k 90\nDel old \t\nCOMMIT \n# done\n'
sets 90 '\tset \t k\t90\ndel\t\told\nuse default \ncommit\n'
sets ' 9 # 0 ' 'set k  9 # 0 \r\ndel old\ncommit\n'
sets '' 'set k \r\ndel old\ncommit\n'
expect 2 run_script 'set k\r\ncommit\n';       says "line 1: usage: set KEY VALUE"
expect 2 run_script 'set k 1\rcommit\r';       says "not in CR alone"
expect 2 run_script 'del k # why\ncommit\n';   says "line 1: usage: del KEY"

echo '== sizes, durations and paths'
for ttl in 3600 1h '60 min' 3600000ms 0.5h30m; do
    expect 0 sherd set k v --ttl "$ttl" --timeout 30s
    expect 0 sherd ttl k
    grep -Eq '^(35[0-9][0-9]|3600)\b' "$out" || fail "--ttl $ttl: $(cat "$out")"
done
expect 2 sherd set k v --ttl 1M;               says "or a duration"
expect 0 sherd ns create small --max-value 1.5k --default-ttl 2min
expect 0 sherd ns show small --json;           prints ':1536'; prints '"default_ttl_s":120'
expect 2 sherd ns set small --default-ttl 500ms; says "whole seconds"
expect 0 sherd status --wait 1min
expect 0 env HOME="$work" "$sherd" get k --dir=~/cluster --out=~/value
[ "$(cat "$work/value")" = v ] || fail "--out did not write to the home folder"

echo "== YCSB's workload files"
bench() { "$SHERD_BUILD/bench/sherd-bench" "$@"; }
describes() { # TEXT: 50 records of 20 bytes, and three reads for each update
    printf %b "$1" >"$work/workload"
    expect 0 bench load -P "$work/workload"
    expect 0 bench run -P "$work/workload" -p operationcount=20 -threads 2 -target 5000 \
        --timeout 30s --json
    prints '"records":50,"value":20,"clients":2,"depth":1,"target":5000,'
    prints '"mix":"75 % read 25 % update"'
    ! grep 'no effect' "$err" || fail "a property was not recognized"
}
describes 'recordcount 50\nfieldlength\t: 2\nreadproportion = 75\nupdateproportion=25 \n'
describes '\0357\0273\0277record\\\r\n  count=5\\\r\n  0\r\n! a \\\r\nfieldlength=2\r\nreadproportion=3\rupdateproportion=1'
describes "#$(printf %02000d 0)"'\nrecordcount=\\u00350\nfield\\length=2\nreadproportion=.15\ndataintegrity=TRUE\n'
printf '\nrecordcount=\\u12\n' >"$work/workload"
expect 2 bench run -P "$work/workload";        says "workload:2: "
