#!/bin/sh
# run.sh - whole clusters on virtual time, many schedules of every code, and what they went through.
#
#   tests/simulation/run.sh               200 000 schedules, one in eight of them a large one, always
#                                         with the same seeds
#   tests/simulation/run.sh --long        a million, other ones each time: it prints the first seed
#   tests/simulation/run.sh --seed N      from this seed on
#   tests/simulation/run.sh --percent N   N % of them, at the same seeds
#
# Uses test_simulation of $SHERD_BUILD (build/release unless set: build that preset first), as many
# at a time as JOBS says. Each seed is a schedule: a failure is printed with its seed, shrunk, as a
# story. Then the sums of all runs; the last line is `N passed, N failed`, of pieces of the
# schedules. A piece that has not said how many schedules it ran has failed; and so have all, if fewer
# than half of the schedules were judged in all respects, or with transactions.
set -u

cd "$(dirname "$0")/../.." || exit 2
build=${SHERD_BUILD:-build/release}
program=$build/tests/test_simulation
logs=$build/simulation
jobs=${JOBS:-$(nproc)}
times=1
seed=
percent=100

die() {
    echo "run.sh: $1; see --help" >&2
    exit 2
}

# is_count TEXT: a number from 1 to 9999.
is_count() {
    case $1 in '' | *[!0-9]* | 0* | ?????*) return 1 ;; esac
}

while [ $# -gt 0 ]; do
    case $1 in
    --long)
        times=5
        seed=${seed:-$(date +%s)000001}
        ;;
    --seed)
        [ $# -ge 2 ] || die "--seed takes a number"
        case $2 in '' | *[!0-9]* | 0* | ??????????????????*) die "'$2' is no seed" ;; esac
        seed=$2
        shift
        ;;
    --percent)
        [ $# -ge 2 ] || die "--percent takes a number"
        is_count "$2" || die "'$2' is not a number of percent"
        percent=$2
        shift
        ;;
    --help | -h)
        sed -n '2,/^[^#]/s/^# \{0,1\}//p' tests/simulation/run.sh
        exit 0
        ;;
    *) die "unknown option '$1'" ;;
    esac
    shift
done
seed=${seed:-1}
is_count "$jobs" || die "JOBS is a number, not '$jobs'"
[ -x "$program" ] || die "there is no $program: build the preset release first"
rm -rf "$logs" && mkdir -p "$logs" || exit 2

# CODE FIRST-SEED SCHEDULES [OPTION], a line for each piece: first what takes longest.
pieces() {
    while read -r code schedules option; do
        schedules=$((schedules * times * percent / 100))
        first=$seed
        while [ "$schedules" -gt 0 ]; do
            piece=$((schedules < 5000 ? schedules : 5000))
            echo "$code $first $piece $option"
            schedules=$((schedules - piece))
            first=$((first + piece))
        done
    done <<LIST
8+3 500 --large
3+4 1000 --large
4+2 2500 --large
2+2 5000 --large
2+1 8000 --large
1+2 8000 --large
2+4 500 --takeover
4+2 500 --takeover
2+2 1000 --takeover
1+4 500 --takeover
1+2 1500 --takeover
8+3 250 --rack
4+2 500 --rack
4+4 250 --rack
4+2 500 --straddle
2+6 250 --straddle
1+4 500 --straddle
1+2 1000 --straddle
4+2 1500 --expiry
2+2 2500 --expiry
2+1 3000 --expiry
1+2 3000 --expiry
4+2 500 --cache
2+2 500 --cache
2+1 1000 --cache
1+2 1000 --cache
4+2 250 --namespaces
2+1 750 --namespaces
2+2 250 --namespaces --takeover
1+2 750 --namespaces --takeover
4+2 250 --uploads
2+1 750 --uploads
1+2 1000 --uploads
4+2 500 --rights
2+2 500 --rights
1+2 1000 --rights
4+2 250 --moves
2+1 500 --moves
1+2 500 --moves
1+2 500 --moves --takeover
1+1 5000 --reboots
1+1 1000 --reboots --takeover
1+2 500 --reboots
8+3 1000 --host
4+2 3000 --host
2+2 1000 --host
2+1 3000 --host
1+2 3000 --host
1+1 3000 --host
8+3 2000
3+4 4000
4+2 10500
3+2 10000
2+2 24500
2+1 40500
1+2 33750
1+1 5000
LIST
}

# run_piece CODE SEED COUNT [OPTION]: passed is what has run so many schedules, and says so.
run_piece() {
    log=$logs/$1-$2$4
    # shellcheck disable=SC2086 # options, or none
    "$program" --code "$1" --seed "$2" --runs "$3" $4 >"$log" 2>&1 &
    child=$!
    wait "$child" && grep -q "^$1.*: $3 schedules, " "$log" && mv "$log" "$log.passed"
}

# worker NUMBER: every jobs-th piece.
worker() {
    trap 'kill "$child" 2>/dev/null; exit 143' TERM
    turn=0
    while read -r code first count option; do
        turn=$((turn + 1))
        [ $((turn % jobs)) -ne "$1" ] || run_piece "$code" "$first" "$count" "$option"
    done <"$logs/pieces"
}

pieces >"$logs/pieces" || exit 2
workers=
trap 'kill $workers 2>/dev/null; wait; exit 130' INT TERM
for number in $(seq 0 $((jobs - 1))); do
    worker "$number" &
    workers="$workers $!"
done
wait

echo "seeds from $seed on"
asked=$(wc -l <"$logs/pieces")
passed=$(find "$logs" -name '*.passed' | wc -l)
for log in "$logs"/*+*-*; do
    case $log in *.passed) ;; *) cat "$log" ;; esac
done
# Lines such as `1+2: 5000 schedules, 11855437 steps, ...`, and `  outcomes: OK 111503 ...`.
cat "$logs"/*+*-* 2>/dev/null | awk '
    function add(what, count) {
        if (!(what in sum)) order[++kinds] = what
        sum[what] += count
    }
    /^[0-9]+\+[0-9]+.*: [0-9]+ schedules/ {
        code = substr($0, 1, index($0, ":") - 1)
        sub(/^[^:]*: /, "")
        count = split($0, parts, ", ")
        for (i = 1; i <= count; i++) {
            number = parts[i] + 0
            sub(/^[0-9]+ /, "", parts[i])
            add(parts[i], number)
            if (parts[i] == "schedules") codes[code] += number
        }
    }
    /schedules a second of processor time$/ { rates[code] += $1; pieces[code]++ }
    /^  outcomes:/ { for (i = 2; i < NF; i += 2) add("calls that ended with " $i, $(i + 1)) }
    END {
        for (i = 1; i <= kinds; i++) printf "%14.0f %s\n", sum[order[i]], order[i]
        printf "%14.1f virtual hours\n  schedules by code:", sum["seconds of virtual time"] / 3600
        for (code in codes) printf " %s: %d;", code, codes[code]
        printf "\n  schedules a second of processor time:"
        for (code in codes) if (pieces[code]) printf " %s: %d;", code, rates[code] / pieces[code]
        print ""
        if (2 * sum["judged in all respects"] < sum["schedules"]) exit 1
        if (2 * sum["judged with transactions"] < sum["schedules"]) exit 1
    }' || { # else the rest proves little
    echo "too few schedules were judged in all respects, or with transactions"
    passed=0
}
echo "$passed passed, $((asked - passed)) failed"
[ "$passed" -eq "$asked" ] && [ "$asked" -gt 0 ]
