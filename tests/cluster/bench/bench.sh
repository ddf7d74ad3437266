#!/bin/sh
# bench.sh: sherd-bench with YCSB's workload files, read by a script that knows what YCSB prints; at
# a constant rate; and through the failures of nodes.
# shellcheck disable=SC2154 # work and out are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# Scans are slow with a sanitizer. But among much fewer operations there might be no insert.
operations_of_e=1000
[ "${1-}" != --small ] || operations_of_e=300
bench() { "$SHERD_BUILD/bench/sherd-bench" "$@"; }
children_of() { cat "/proc/${1-}/task/${1-}/children" 2>/dev/null; }

# Laid out as YCSB's own, with the line ends of its license's lines.
workload() { # NAME DISTRIBUTION PROPERTY...: of two alike, the last counts
    {
        printf '# %-175s\n\n# Yahoo! Cloud System Benchmark\nrecordcount=1000\noperationcount=1000\n' "$1"
        printf 'workload=site.ycsb.workloads.CoreWorkload\n\nreadallfields=true\n\n'
        printf 'requestdistribution=%s\n' "$2"
        shift 2
        printf '%s\n' readproportion=0 updateproportion=0 scanproportion=0 insertproportion=0 "$@"
    } >"$work/workload$name"
}

# The operations that the script finds, as YCSB names them: what they are, all, and none failed.
parse() {
    awk -F', ' '
        $1 == "[OVERALL]" && $2 == "RunTime(ms)" { time = $3 }
        $1 == "[OVERALL]" && $2 == "Throughput(ops/sec)" { rate = $3 }
        $2 == "Operations" { count[$1] = $3; names = names $1 }
        $2 == "Return=OK" && $3 != count[$1] { wrong = 1 }
        $2 == "MaxLatency(us)" { max = $3 }
        /Percentile/ && $3 > max { wrong = 1 }
        /Latency\(us\)/ { latencies[$1] += $3 > 0 }
        END {
            for (name in count) if (latencies[name] != 5) wrong = 1
            if (wrong || time <= 0 || rate <= 0) names = "wrong"
            print names
        }' "$out"
}

await_operations() { # CSV
    for _ in $(seq 300); do
        awk -F, 'NR > 1 && $3 > 0 { found = 1 } END { exit !found }' "$1" 2>/dev/null && return
        sleep 0.1
    done
    return 1
}

cluster_up --nodes 6 --code 4+2

for name in a b c d e f; do
    case $name in
    a) workload $name zipfian readproportion=0.5 updateproportion=0.5; kinds='[READ][UPDATE]' ;;
    b) workload $name zipfian readproportion=0.95 updateproportion=0.05; kinds='[READ][UPDATE]' ;;
    c) workload $name zipfian readproportion=1; kinds='[READ]' ;;
    d) workload $name latest readproportion=0.95 insertproportion=0.05; kinds='[READ][INSERT]' ;;
    e) workload $name zipfian scanproportion=0.95 insertproportion=0.05 maxscanlength=100 \
        scanlengthdistribution=uniform operationcount=$operations_of_e; kinds='[INSERT][SCAN]' ;;
    f) workload $name zipfian readproportion=0.5 readmodifywriteproportion=0.5
        kinds='[READ][UPDATE][READ-MODIFY-WRITE]' ;;
    esac
    expect 0 bench load -P "$work/workload$name" --format ycsb
    [ "$(parse)" = '[INSERT]' ] || fail "load of $name: $(cat "$out")"
    expect 0 bench run -P "$work/workload$name" --format ycsb --verify
    [ "$(parse)" = "$kinds" ] || fail "run of $name: $(cat "$out")"
done
printf 'recordcount=7\noperationcount=50\nthreadcount=4\n' >"$work/few"
expect 0 bench run -P "$work/workloada" -P "$work/few" --quorum --json
prints '"workload":"workloada","records":7,'; prints '"update":'; prints '"wanted":"scrambled"'
prints '"quorum":true'; prints '"exposed":null'; prints '"clients":4,"depth":1,'; prints '"mix":"50 % read 50 % update"'
# Options override -p, and that the files. Without a count the time ends it.
expect 0 bench run -P "$work/workloada" -P "$work/few" -p threadcount=2 -p target=7 --target 100 --depth 3 \
    -p operationcount=0 -p maxexecutiontime=1 -p insertorder=ordered --json
prints '"clients":2,"depth":3,"target":100,'; says "insertorder is always hashed here, not 'ordered'"
expect 2 bench run -P "$work/workloada" -p operationcount=0; says "it would never end"
expect 2 bench run -p fieldlengthdistribution=uniform; says "fieldlengthdistribution is always constant here"
expect 2 bench run -p threadcount; says "-p: no NAME=VALUE is 'threadcount'"
# The time ends a warm-up, too.
expect 0 timeout 60 "$SHERD_BUILD/bench/sherd-bench" run -P "$work/workloadc" --operations 1000000000 --duration 100ms

# With --verify no two writes have a shard in common: one that went to the wrong value is noticed.
for verify in --verify -pdataintegrity=true; do
    expect 0 bench run -p readproportion=0 -p requestdistribution=sequential --value 100 --records 2 \
        --operations 50 --depth 1 $verify
    for record in 0 1; do
        expect 0 sherd get "b0002s000000000$record"
        tail -c 75 "$out" | head -c 25 >"$work/second-$record"
    done
    ! cmp -s "$work/second-0" "$work/second-1" || fail "$verify: two values have the same second shard"
done

# What is not there is not read well: in the warm-up, or by a scan.
expect 1 bench run -w read --value 77 --records 1000 --warmup 5 --operations 1 --json; prints '"NOT_FOUND":6'
for said in "the last record is not there" "6 NOT_FOUND; 5 in the warm-up"; do
    grep -qF "$said" "$err" || fail "no '$said' in: $(cat "$err")"
done
expect 1 bench run -w e --value 78 --records 1000 --operations 20 --json; prints '"NOT_FOUND":'

# A scan reads the values that are too large for a listing, and does without the order if it must.
expect 0 bench load --value 20000 --records 120
expect 0 bench run -w e --value 20000 --records 120 --operations 20 --depth 4 --verify
expect 0 sherd ns create hashed --ordered off
expect 0 bench load --ns hashed --records 200
expect 0 bench run -w e --ns hashed --records 200 --operations 20 --verify
expect 0 sherd ns drop hashed

echo 'fieldlength=-1' >"$work/odd"
expect 2 bench run -P "$work/odd"; says "odd:1: fieldlength must be a whole number from 0 to 4194304, not '-1'"
echo 'scanlengthdistribution: zipfian' >"$work/odd"
expect 2 bench run -P "$work/odd"; says "scanlengthdistribution is always uniform here, not 'zipfian'"
expect 0 bench load -P "$work/odd" -p scanlengthdistribution=uniform --records 5 --target 100 --quorum --json
prints '"target":100,'; prints '"quorum":true'
latin1=$work/$(printf 'w\344')
echo recordcount=5 >"$latin1"
expect 0 bench run -P "$latin1" --operations 5 --json; prints '"workload":"?"'
expect 2 bench run -w a -P "$work/odd"; says "give only one"
expect 2 bench run --at 33%; says "and which fault?"
expect 2 bench run --dir "$cluster" --at 33% kill:6; says "no fault 'kill:6'"
expect 2 bench run --dir "$cluster" --at 66% kill:2 --at 33% start:2; says "start:2: the node is running then"
expect 2 bench run --dir "$cluster" --at 33% kill:2 --at 66% pause:2:1s; says "the node is dead then"
expect 2 bench run --dir "$cluster" --at 0% slow:2:5ms --at 66% pause:2:1s; says "the node is slow then"
expect 2 bench run --dir "$cluster" --ns nope --at warmup kill:3; says "there is no namespace 'nope'"
expect 0 sherd status --wait 30 # what is refused kills nobody
expect 6 bench held --records 1000 --value 1000; says "the keys are there already"

expect 0 bench ceiling --operations 1000 --runs 1 --cell 1
prints "ceiling set:"; prints "ceiling get:"

# A quorum does without one of six. The first has said where it listens when the last is there.
ceiling_with() { # SIGNAL: for the first echo server
    signal=$1
    timeout 60 "$SHERD_BUILD/bench/sherd-bench" ceiling --set --quorum --operations 5000 --batch 1 --depth 1 --runs 1 &
    limit=$!
    while kill -0 $limit 2>/dev/null; do
        # shellcheck disable=SC2046 # a word for each
        set -- $(children_of $(children_of $limit))
        if [ $# = 6 ]; then
            tr '\0' ' ' <"/proc/$1/cmdline" # how it was started
            kill -s "$signal" "$1" && echo signalled && break
        fi
        sleep 0.02
    done
    wait $limit
}
expect 0 ceiling_with STOP; prints signalled; prints "ceiling set to a quorum:"
prints "ceiling --echo" # a program of its own: a fork would share the addresses of libzmq
expect 6 ceiling_with KILL; says "an echo server has ended"

# Each client's last operation ends after its millisecond: rates by that would be whole thousands.
expect 0 bench update --clients 4 --cell 1 --runs 1 --timeout 60000 --json
grep -qv '"ops_s":[0-9]*000\.0,' "$out" || fail "rates by the time that was planned: $(cat "$out")"

# Operations have more than the usual 5 s from here on: a virtual machine may stand still for as long,
# and then nobody answers.
patience=--timeout=60000

# 2 000 at 1 000 a second, a line for each second; none fails. After a stall a later line has more.
expect 0 bench run -w b --records 1000 --value 1000 --target 1000 --operations 2000 --csv "$work/series" "$patience"
prints "1000 arrive a second"
awk -F, 'NR > 1 { count += $3 * ($2 - before); before = $2; failed += $7 } NR == 2 { first = $3 }
    END { exit count < 900 || first > 1200 || failed }' "$work/series" || fail "not 1 000 a second: $(cat "$work/series")"

expect 0 bench run -w read --records 1000 --value 1000 --operations 1 --csv "$work/short" "$patience"
[ "$(wc -l <"$work/short")" -ge 2 ] || fail "a short run has no line"

# One pause would end the other.
expect 1 bench run --dir "$cluster" -w read --records 1000 --value 1000 --target 100 --duration 500ms --warmup 0 \
    "$patience" --at 0% pause:2:2s --at 0% pause:2:3s; grep -q "still paused" "$err" || fail "two pauses at once"

# Who cannot keep up says so.
expect 0 bench run -w read --records 1000 --value 1000 --target 1000000 --depth 1 --duration 200ms --warmup 0 \
    --json "$patience"
grep -q '"not_begun":[1-9]' "$out" || fail "all were begun: $(cat "$out")"

# ... and what it has not begun has waited: here until the pause was over.
expect 0 bench run --dir "$cluster" -w read --records 1000 --value 1000 --target 1000 --depth 1 --duration 1s \
    --warmup 0 --format ycsb "$patience" --at 0% pause:1:2s --at 0% pause:2:2s --at 0% pause:3:2s
grep -qF "could not begin before the end" "$err" || fail "nothing says that some were not begun"
awk -F', ' '$2 == "95thPercentileLatency(us)" { p95 = $3 } END { exit p95 < 500000 }' "$out" ||
    fail "what waited longest is left out: $(cat "$out")"

# That there is always a write under way is no fault. (A repair may be due, on a busy machine.)
"$SHERD_BUILD/bench/sherd-bench" run -w write --records 1000 --value 1000 --depth 1 --duration 90s "$patience" \
    --warmup 0 --csv "$work/busy" >/dev/null &
load=$!
await_operations "$work/busy" || { kill $load; fail "no load"; }
sherd status --wait 30 >"$out" 2>"$err"
kill $load || fail "the load has ended"
wait $load 2>/dev/null
prints "keeper answers"
! grep undecided "$out" || fail "not healthy under load"
expect 0 sherd status --wait 60

# A node dies after a third, and comes back empty after two: no operation fails.
expect 0 bench run --dir "$cluster" -w a --records 1000 --value 1000 --operations 10000 --target 2500 --json \
    "$patience" --at 33% kill:3 --at 66% start-empty:3
prints '"failures":{}'
prints '"dead_nodes":0,"protected_s":'
grep -q '"degraded":[1-9]' "$out" || fail "no read was degraded: $(cat "$out")"
! grep -q '"protected_s":null' "$out" || fail "not protected again"

# Nothing is protected before a pause is over.
expect 0 bench run --dir "$cluster" -w write --records 1000 --value 1000 --duration 1s --target 200 --json \
    "$patience" --at 0% pause:2:1s
grep -q '"protected_s":[1-9]' "$out" || fail "protected during a pause: $(cat "$out")"

# A node that is killed in the warm-up is missed by a run that is too short to kill one.
expect 0 bench run --dir "$cluster" -w read --records 1000 --value 1000 --warmup 4000 --operations 20 --target 2000 \
    --json "$patience" --at 100% start-empty:3 --at warmup kill:3
grep -q '"degraded":[1-9]' "$out" || fail "it was not dead by then: $(cat "$out")"

# One node answers 20 ms late: nothing fails, and it is itself again afterwards.
expect 0 bench run --dir "$cluster" -w read --records 1000 --value 1000 --duration 2s --json "$patience" \
    --at 0% slow:3:20ms
prints '"failed":0'
expect 0 bench run --dir "$cluster" -w read --records 1000 --value 1000 "$patience"
prints "of all servers'"

# A server that somebody else starts again counts from zero: what the run cost it is not known.
restart_within_a_run() { # SECONDS; false: the run may have been over, on a slow machine
    "$SHERD_BUILD/bench/sherd-bench" run -w read --records 1000 --value 1000 --duration "$1s" --target 100 \
        --warmup 0 "$patience" --csv "$work/restart-$1" >"$work/costs" &
    load=$!
    await_operations "$work/restart-$1" || { kill $load; fail "no load"; }
    sherd cluster kill 3 --dir "$cluster" >/dev/null
    killed_after=$(tail -n 1 "$work/restart-$1" | cut -d, -f2)
    sherd cluster start 3 --dir "$cluster" >/dev/null || { kill $load; fail "node 3 does not start"; }
    wait $load || fail "reads failed with one server away"
    [ "${killed_after%.*}" -lt "$1" ]
}
restart_within_a_run 2 || restart_within_a_run 20 || fail "no kill within 20 s"
! grep "of all servers'" "$work/costs" || fail "costs of a server that began anew"

# A client that outlives its cluster does not take another one, in the same place, for it: that one
# does not have what was stored. At a rate, or it would keep a processor busy with being refused.
"$SHERD_BUILD/bench/sherd-bench" run -w read --records 1000 --value 1000 --duration 10s --timeout 300 \
    --target 20 --csv "$work/seconds" >"$work/old" 2>&1 &
old=$!
await_operations "$work/seconds" # else it would begin as a client of the new one
cluster_up --nodes 6 --code 4+2 --base-port "$base_port"
wait $old
out=$work/old
prints NO_QUORUM
! grep NOT_FOUND "$out" || fail "another cluster was asked"
