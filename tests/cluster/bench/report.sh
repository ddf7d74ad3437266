#!/bin/sh
# report.sh: how sherd-bench suite starts its script, and what sherd-bench report makes of files.
# shellcheck disable=SC2154 # work and out are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
bench() { "$SHERD_BUILD/bench/sherd-bench" "$@"; }

expect 2 bench suite; says "and in which folder?"
[ -x "$SHERD_BUILD/bench/performance.py" ] || fail "the build folder lacks the script"
mkdir -p "$work/a build/bench"
cp "$SHERD_BUILD/bench/sherd-bench" "$work/a build/bench"
expect 6 "$work/a build/bench/sherd-bench" suite results; says "needs the source tree"
printf '#!/bin/sh\nprintf "<%%s>" "$@"\nexit 1\n' >"$work/a build/bench/performance.py"
chmod +x "$work/a build/bench/performance.py"
expect 1 "$work/a build/bench/sherd-bench" suite --runs 2 "my results"
grep -qF '/a build><--only=suite><--out=my results><--runs=2>' "$out" || fail "the script got $(cat "$out")"

# The tests install no gnuplot: this one only keeps what it is to draw.
results=$work/results
mkdir "$results" "$work/bin"
printf '#!/bin/sh\n[ $# -gt 0 ] || cat >drawn\n' >"$work/bin/gnuplot"
chmod +x "$work/bin/gnuplot"
PATH=$work/bin:$PATH

expect 2 bench report "$results"; says "has no results"

head=run,seconds,ops_s,p50_us,p99_us,max_us,failed
printf '%s\n' $head 1,1.0,4994,532,2294,5063,0 1,2.0,4990,530,2290,5060,0 >"$results/b.csv"
printf '%s\n' '{"workload":"c","records":7,"value":8,"ops_s":5,"latency_us":{"p50":1,"p99":2}}' \
    '' >"$results/one.json"
printf '%s\n' $head 1,0.0,10,1,1,1,0 >"$results/short.csv" # of a run that took a moment
mkdir "$results/folder.csv"
expect 0 bench report "$results"
row='| c | 7 | 8 | 0 | 5 | 1 | 2 | 0 |'
grep -qxF "$row" "$results/report.md" || fail "the page: $(cat "$results/report.md")"
grep -qF "congestion control: $(cat /proc/sys/net/ipv4/tcp_congestion_control)." "$results/report.md" ||
    fail "the machine: $(head -n 4 "$results/report.md")"
grep -qF "plot './b.csv'" "$results/drawn" || fail "the seconds are not drawn"
! grep -F short "$results/drawn" || fail "no seconds are drawn"
rm "$results/one.json"

# Runs that make no line still show their latencies.
for name in a b; do
    echo '{"workload":"'$name'","wanted":"scrambled","value":8,"depth":2,"ops_s":5,"latency_us":{"p99":1}}'
done >"$results/runs.json"
expect 0 bench report "$results"
grep -q "title 'a, 8 B, depth 2', .* title 'b, 8 B, depth 2'" "$results/drawn" || fail "no latencies are drawn"

# Runs of different kinds are not averaged into one line.
for depth in 1 4 16; do
    for kind in '"clients":1' '"clients":8' '"clients":1,"quorum":true' '"wanted":"uniform"' '"dead_nodes":0' \
        '"records":7'; do
        echo '{"workload":"a","value":1024,"ops_s":5,"mb_s":5,"depth":'$depth,"$kind}"
    done
done >"$results/runs.json"
expect 0 bench report "$results"
[ "$(grep -o 'smooth unique' "$results/drawn" | wc -l)" = 6 ] || fail "not six lines: $(cat "$results/drawn")"

echo '{"workload":"file","mix":"100 % read","wanted":"latest","ops_s":5,"latency_us":{"p99":1}}' \
    '{"workload":"b","value":8,"depth":2,"clients":4,"target":500,"records":7,"ops_s":5,"latency_us":{"p99":1}}' \
    '{"workload":"compare","of":"f","system":"etcd","value":8,"depth":2,"their_ops_s":3,"sherd_times":4}' \
    '{"workload":"compare","system":"redis","value":8,"depth":2,"write_ops_s":10,"read_ops_s":20,' \
    '"sherd_writes_times":0.5,"sherd_reads_times":2}' >"$results/more.json"
expect 0 bench report "$results"
for begun in '| file (100 % read, latest) |' \
    '| b, 4 clients, at 500/s | 7 | 8 | 8 | 5 |' '| redis | write | 8 | 2 | 10 | 0.50 |' \
    '| redis | read | 8 | 2 | 20 | 2.00 |' '| etcd | f | 8 | 2 | 3 | 4.00 |'; do
    grep -qF "$begun" "$results/report.md" || fail "no '$begun' in: $(cat "$results/report.md")"
done

# The engines have a table, and a line each. No other result is dropped.
for engine in erasure raft; do
    for depth in 1 4 16; do
        echo '{"workload":"engines","engine":"'$engine'","of":"a","value":8,"depth":'$depth',"ops_s":5,' \
            '"p50_us":1,"p99_us":2,"server_cpu_us":3,"client_cpu_us":4,"resident_bytes":6000000}'
    done
done >"$results/more.json"
echo '{"workload":"rebuild","seconds":1.5}' >>"$results/more.json"
expect 0 bench report "$results"
for begun in '| raft | a | 8 | 16 | 5 | 1 | 2 | 3 | 4 | 6 |' '{"workload": "rebuild", "seconds": 1.5}'; do
    grep -qF "$begun" "$results/report.md" || fail "no '$begun' in: $(cat "$results/report.md")"
done
grep -q "title 'erasure, a, 8 bytes', .* title 'raft, a, 8 bytes'" "$results/drawn" || fail "the engines share a line"

echo '{"workload":"a","verify":true,"not_begun":9,"ops_s":0,"latency_us":{"p99":0}}' >"$results/more.json"
expect 0 bench report "$results"
grep -qF '| a, verified, **9 not begun** |' "$results/report.md" || fail "overload: $(cat "$results/report.md")"
! grep 'set logscale y' "$results/drawn" || fail "latencies are drawn of runs that have none"

# What somebody else has measured is no command.
printf '%s\n' '{"workload":"a\nsystem(1)","ops_s":5,"latency_us":{"p99":1}}' >"$results/more.json"
expect 0 bench report "$results"
! grep '^system' "$results/drawn" || fail "a name is run"

# A file that is damaged is named, and the page stays.
refuse() { # FILE COMPLAINT LINE...
    file=$results/$1 complaint=$2
    shift 2
    printf '%s\n' "$@" >"$file"
    expect 2 bench report "$results"; says "$complaint"
    grep -qF 'system(1)' "$results/report.md" || fail "the page is gone after: $complaint"
    rm "$file"
}
refuse cut.json "cut.json, result 2:" '{"value":1}' '{"value":2,"wha'
refuse other.csv "other.csv was not written by --csv" a,b 1,2
refuse cut.csv "cut.csv:3: seven numbers" $head 1,1,1,1,1,1,1 1,2,3
