#!/bin/sh
# run.sh - builds sherd from scratch and runs every test.
#
#   tests/run.sh                            what every change must pass
#   tests/run.sh --long                     the same programs with bigger numbers: one to two hours
#   tests/run.sh --mutants                  all planted mistakes: shows that the tests find each
#   tests/run.sh --acceptance ISSUE LETTER  only tests/acceptance/issue-ISSUE/LETTER.sh
#   tests/run.sh --help
#
# Stages; presets build in build/<preset>. A stage that fails does not stop the next. Missing
# packages are installed first.
#   dev         address and undefined sanitizers; every test
#   release     -O2; tidy tests, and those labelled release: of memory, or too slow for sanitizers
#   fuzz        libFuzzer, 20 s a target, in which it shares the processors with chaos
#   tsan        thread sanitizer; tests labelled tsan: the library and the server
#   chaos       two minutes of real faults, and one with the servers' state on disk, in the dev
#               build, beside fuzz and what is built; with --long an hour after it (chaos/long.sh)
# What only computes runs beside all of them, in the time that they leave over:
#   simulation  200 000 schedules of the release build, with their figures
#   clang       what ships is compiled; with --long the tests too
#   model       the small configurations of the Promela model, searched to the end
# --long adds, beside its hour of chaos:
#   mutants     all of them, and that a harmless one is not "found"
#   coverage    lines and branches of coord and ecc
#
# An acceptance script finds the binaries in $SHERD_BUILD: build/release, or another preset that it
# asks for in a line `# preset: NAME`. Exit code 0 is passed, all others are failed.
#
# Prints what ran and how long it took; the last line is `N passed, N failed`: stages that
# configure and build count as one each, then every test. Exit code 1 if anything failed. Before
# that it repeats why tests of ctest, fuzz targets and stages in the background failed.
# JOBS is the number of compilers and tests that run at once; the number of processors unless set.
set -u

cd "$(dirname "$0")/.." || exit 2
unset SHERD_BUILD SHERD_SERVER # else other programs would be tested than those built here
jobs=${JOBS:-$(nproc)}
passed=0
failed=0
skipped=0
summary=
failures=

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' tests/run.sh; }

die() {
    echo "run.sh: $1; see --help" >&2
    exit 2
}

# note NAME RESULT SECONDS: a line of the closing summary.
note() {
    summary="$summary$(printf '%-28s %-24s %4d s' "$1" "$2" "$3")
"
}

# recall NAME TEXT: why a stage failed is said again before the summary. A CI may show only the end
# of the output, and what failed by chance does not fail again on request.
recall() {
    failures="$failures== why $1 failed
$2
"
}

# step NAME COMMAND...: runs it, counts it as one.
step() {
    name=$1
    shift
    printf '== %s\n' "$name"
    began=$(date +%s)
    "$@"
    case $?:$name in
    0:*) passed=$((passed + 1)) result=ok ;;
    77:*chaos) skipped=$((skipped + 1)) result=skipped ;; # as the short chaos is, without root
    *) failed=$((failed + 1)) result=FAILED ;;
    esac
    note "$name" "$result" $(($(date +%s) - began))
    [ "$result" = ok ]
}

# configure_and_build PRESET [CMAKE OPTION...]
configure_and_build() {
    cmake --preset "$1" -Wno-dev -DBUILD_TESTING=ON >"build/$1.log" 2>&1 || {
        cat "build/$1.log"
        return 1
    }
    cmake --build --preset "$@" -j "$jobs"
}

build() { step "build $1" configure_and_build "$@"; }

# tests PRESET [CTEST OPTION...]: runs them, counts each.
tests() {
    preset=$1
    shift
    printf '== test %s\n' "$preset"
    began=$(date +%s)
    # shellcheck disable=SC2086 # $long is no word, or two
    ctest --preset "$preset" --no-tests=error -j "$jobs" --output-log "build/$preset-tests.log" $long "$@"
    add_up "test $preset" $? "build/$preset-tests.log" "$began"
}

run_fuzz() {
    # shellcheck disable=SC2086 # an option, or none
    said=$(tests/fuzz/run.sh $long_option 2>&1)
    code=$?
    printf '%s\n' "$said"
    [ $code -eq 0 ] || recall fuzz "$said"
    return $code
}

# Chaos mostly waits for time to pass, and what runs beside it does no harm: more chaos.
chaos='^cluster\.chaos(\.lmdb)?$'
begin_chaos() {
    chaos_began=$(date +%s)
    # shellcheck disable=SC2086
    ctest --preset dev --no-tests=error -j 2 -R "$chaos" --output-log build/chaos-tests.log $long \
        >build/chaos-tests.out 2>&1 &
    chaos_pid=$!
}

end_chaos() {
    printf '== chaos\n'
    code=0
    wait "$chaos_pid" || code=$?
    cat build/chaos-tests.out
    add_up chaos $code build/chaos-tests.log "$chaos_began"
}

# end_tree PID: a process, and all that it started: they do not hear of a Ctrl-C.
end_tree() {
    for child in $(cat "/proc/$1/task/$1/children" 2>/dev/null); do end_tree "$child"; done
    kill "$1" 2>/dev/null
}

# logged NAME COMMAND...: a stage in the background. end_logged prints and counts it.
logs=build/logged
logged() {
    name=$1
    shift
    began=$(date +%s)
    code=0
    "$@" >"$logs/$name.log" 2>&1 &
    child=$!
    wait $child || code=$?
    echo "$code $(($(date +%s) - began)) $name" >>"$logs/ended"
}

# What only computes runs in the time that the other stages leave over: they are mostly about time
# that passes, and would be slower, or fail, if they had to share it.
begin_rest() {
    (
        chrt --idle --pid 0 "$(exec sh -c 'echo $PPID')" # this shell, and what it starts
        # Beside the others: it fills the processors that they leave idle.
        # shellcheck disable=SC2086 # an option, or none
        logged simulation tests/simulation/run.sh $long_option &
        simulation=$!
        shipped="--target sherd_cli sherd_server sherd_bench"
        [ -z "$long" ] || shipped=
        # shellcheck disable=SC2086
        logged "build clang" configure_and_build clang $shipped
        logged model tests/model/run.sh ${long_option:---small}
        wait $simulation
    ) &
    logged_pids="$logged_pids $!"
}

# These run tests with deadlines, so not in the time that is left over: there good code would fail,
# and a mistake be "found" by a test that only starved.
begin_mutants_and_coverage() {
    (
        logged "mutants, self-test" tests/mutants/run.sh --self-test
        logged "all mutants" tests/mutants/run.sh
        logged coverage tests/coverage.sh
    ) &
    logged_pids="$logged_pids $!"
}

end_logged() {
    for pid in $logged_pids; do
        wait "$pid" && continue
        failed=$((failed + 1)) # it did not get to the end
        note "stages in the background" FAILED 0
    done
    while read -r code seconds name; do
        printf '== %s\n' "$name"
        cat "$logs/$name.log"
        if [ "$code" -eq 0 ]; then
            passed=$((passed + 1))
            note "$name" ok "$seconds"
        else
            failed=$((failed + 1))
            note "$name" FAILED "$seconds"
            recall "$name" "$(tail -n 30 "$logs/$name.log")"
        fi
    done <"$logs/ended"
}

# add_up NAME EXIT-CODE LOG BEGAN: what ctest did.
add_up() {
    count "$3"
    # Nothing failed, and yet it did: no tests at all, or ctest itself.
    if [ "$2" -ne 0 ] && [ "$bad" -eq 0 ]; then bad=1; fi
    passed=$((passed + good))
    failed=$((failed + bad))
    skipped=$((skipped + idle))
    result="$good passed"
    [ "$idle" -eq 0 ] || result="$result, $idle skipped"
    [ "$bad" -eq 0 ] || result="$result, $bad FAILED"
    [ "$bad" -eq 0 ] || recall "$1" "$(failed_tests "$3")"
    note "$1" "$result" $(($(date +%s) - $4))
}

# The lines of ctest, such as `1/9 Test #1: unit.conf .......   Passed    0.02 sec`.
test_line='^ *[0-9]+[/][0-9]+ Test +#[0-9]+: '
count() {
    [ -e "$1" ] || : >"$1"
    good=$(grep -cE "$test_line.* Passed " "$1")
    idle=$(grep -cE "$test_line.*\*\*\*Skipped " "$1")
    all=$(grep -cE "$test_line" "$1")
    bad=$((all - good - idle))
}

# failed_tests LOG: ctest's line for each, and the end of what it printed.
failed_tests() {
    grep -aE "$test_line" "$1" | grep -vE ' Passed |\*\*\*Skipped ' | while IFS= read -r line; do
        printf '%s\n' "$line"
        grep -aFx -A 10000 -- "$line" "$1" |
            sed -E "1d; /$test_line|^ *Start +[0-9]+: |^[0-9]+% tests passed/,\$d" | tail -n 20
    done
}

finish() {
    printf '%s\n%s' "$failures" "$summary"
    [ "$skipped" -eq 0 ] || echo "$skipped skipped: they say why above"
    echo "$passed passed, $failed failed"
    [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
    exit
}

run_acceptance() {
    script=tests/acceptance/issue-$1/$2.sh
    preset=$(sed -n 's/^# preset: \([a-z]*\)$/\1/p' "$script" | head -n 1)
    preset=${preset:-release}
    if build "$preset"; then
        SHERD_BUILD=$PWD/build/$preset
        export SHERD_BUILD
        step "acceptance $1 $2" "./$script"
    fi
    finish
}

long=
long_option=
acceptance=no
mutants=no
while [ $# -gt 0 ]; do
    case $1 in
    --long)
        long="-C long"
        long_option=--long
        ;;
    --mutants) mutants=yes ;;
    --acceptance)
        [ $# -ge 3 ] || die "--acceptance takes ISSUE and LETTER"
        acceptance=yes issue=$2 letter=$3
        case $issue in '' | *[!0-9]*) die "ISSUE is a number, not '$issue'" ;; esac
        case $letter in '' | *[!A-Za-z0-9]*) die "LETTER is a letter, not '$letter'" ;; esac
        [ -x "tests/acceptance/issue-$issue/$letter.sh" ] ||
            die "there is no executable tests/acceptance/issue-$issue/$letter.sh"
        shift 2
        ;;
    --help | -h)
        usage
        exit 0
        ;;
    *) die "unknown option '$1'" ;;
    esac
    shift
done

case $jobs in '' | *[!0-9]* | 0*) die "JOBS is a number, not '$jobs'" ;; esac
mkdir -p build || exit 2
echo "commit $(git rev-parse --short HEAD 2>/dev/null || echo unknown)"
step dependencies conf/install-deps.sh --tests || finish
[ $acceptance = no ] || run_acceptance "$issue" "$letter"
if [ $mutants = yes ]; then
    step "mutants, self-test" tests/mutants/run.sh --self-test
    step "all mutants" tests/mutants/run.sh
    finish
fi
rm -rf "$logs" && mkdir -p "$logs" && : >"$logs/ended" || exit 2
chaos_pid=
logged_pids=
release=
dev=
trap 'for pid in $logged_pids $chaos_pid; do end_tree "$pid"; done; exit 130' INT TERM
if build release --target release_tests; then
    release=built
    begin_rest
fi
if build dev; then
    dev=built
    tests dev -E "$chaos"
fi
[ -z "$release" ] || tests release -L '^(lint|release)$'
fuzz=
if build fuzz; then fuzz=built; fi
[ -z "$dev" ] || begin_chaos # it and fuzz last as long as they are told to: they share that time
[ -z "$fuzz" ] || step fuzz run_fuzz
tsan=
if build tsan; then tsan=built; fi
[ -z "$chaos_pid" ] || end_chaos
[ -z "$tsan" ] || tests tsan
if [ -n "$long" ]; then
    begin_mutants_and_coverage
    step "an hour of chaos" tests/chaos/long.sh
fi
end_logged
finish
