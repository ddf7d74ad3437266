#!/bin/sh
# run.sh - installs what is missing, builds sherd and runs its tests. See docs/testing.md.
#
#   tests/run.sh            What every change must pass (budget: 20 minutes on two cores): lint, a
#                           short simulation, and a test of every promise. Most run under the address
#                           and undefined sanitizers, and the rest in the build `plain`.
#   tests/run.sh --long     What that leaves out (budget: two hours): the full-size tests, the
#                           release, thread sanitizer and clang builds, fuzzing, the model and chaos.
#   tests/run.sh --long PART...
#                           Only these parts of it: dev, plain, release, simulation, tsan, clang,
#                           fuzz, model, chaos.
#   tests/run.sh --sanitized
#                           The tests of the build `plain`, long ones included, under the sanitizers.
#   tests/run.sh --mutants  The mutants: shows that the tests find each planted bug.
#
# A stage that fails does not stop the next. The last line is `N passed, N failed`; it counts each
# test of ctest, and each other stage, as one. The exit code is 1 if anything failed.
# JOBS is the number of cores to use, by default all.
set -u

cd "$(dirname "$0")/.." || exit 2
unset SHERD_BUILD SHERD_SERVER # They would select other programs than those built here.
jobs=${JOBS:-$(nproc)}
parts="dev plain release simulation tsan clang fuzz model chaos"
passed=0 failed=0 skipped=0 summary=

die() {
    echo "run.sh: $1; see --help" >&2
    exit 2
}

record() { # NAME PASSED FAILED SKIPPED
    passed=$((passed + $2)) failed=$((failed + $3)) skipped=$((skipped + $4))
    summary=$(printf '%s\n%-20s %4d passed %3d failed %3d skipped %5d s' "$summary" "$@" \
        $(($(date +%s) - began)))
    [ "$3" -eq 0 ]
}

stage() { # NAME COMMAND...
    name=$1 began=$(date +%s)
    shift
    echo "== $name"
    "$@"
    case $? in
    0) record "$name" 1 0 0 ;;
    77) record "$name" 0 0 1 ;;
    *) record "$name" 0 1 0 ;;
    esac
}

build() { # PRESET [OPTION...]
    cmake --preset "$1" -DBUILD_TESTING=ON >/dev/null &&
        cmake --build --preset "$@" -j "$jobs"
}

# Each test takes one, two or four of ctest's job slots, of which a core has four (functions.cmake).
run_tests() { # PRESET [OPTION...]
    log=build/$1/tests.log began=$(date +%s)
    echo "== test $1"
    ctest -j $((4 * jobs)) --no-tests=error --output-log "$log" --preset "$@"
    code=$?
    result='^ *[0-9]+/[0-9]+ Test +#[0-9]+: '
    good=$(grep -acE "$result.* Passed " "$log")
    idle=$(grep -acE "$result.*\*\*\*Skipped " "$log")
    bad=$(($(grep -acE "$result" "$log") - good - idle))
    [ "$code" -eq 0 ] || [ "$bad" -gt 0 ] || bad=1 # ctest itself failed.
    record "test $1" "$good" "$bad" "$idle" ||
        summary="$summary$(echo && grep -aE "$result.*\*\*\*" "$log")"
}

run_mutants() {
    stage "mutants, self-test" tests/mutants/run.sh --self-test
    stage mutants tests/mutants/run.sh
}

run_default() {
    stage "build dev" build dev && run_tests dev
    stage "build plain" build plain && run_tests plain -L '^plain$'
}

run_sanitized() {
    stage "build dev" build dev || return
    run_tests dev -C long -L '^plain$' -LE '^lint$'
    run_tests dev -C long -L '^long$' -LE '^(release|sanitized|lint)$'
}

long_dev() { stage "build dev" build dev && run_tests dev -C long -L '^sanitized$'; }
long_plain() {
    stage "build plain" build plain --target all &&
        run_tests plain -C long -L '^long$' -LE '^(release|sanitized)$'
}
long_release() {
    stage "build release" build release --target release_tests &&
        run_tests release -C long -L '^(lint|release)$' -LE '^plain$'
}
long_simulation() {
    stage "build simulation" build release --target test_simulation &&
        stage simulation tests/simulation/run.sh --seed "$(date +%s)000001"
}
long_tsan() { stage "build tsan" build tsan && run_tests tsan -C long -j "$jobs"; }
long_clang() { stage "build clang" build clang; }
long_fuzz() { stage fuzz tests/fuzz/run.sh; }
long_model() { stage model tests/model/run.sh --long; }
long_chaos() { stage chaos tests/chaos/long.sh; }

run_long() {
    stage "dependencies, long" conf/install-deps.sh --long || return
    for part in $parts; do "long_$part"; done
}

case $* in
'') run=run_default ;;
--long) run=run_long ;;
'--long '*)
    shift
    for part in "$@"; do
        case " $parts " in *" $part "*) ;; *) die "there is no part '$part'" ;; esac
    done
    run=run_long parts=$*
    ;;
--sanitized) run=run_sanitized ;;
--mutants) run=run_mutants ;;
--help | -h) exec sed -n '2,/^[^#]/s/^# \{0,1\}//p' tests/run.sh ;;
*) die "unknown option '$*'" ;;
esac
case $jobs in *[!0-9]* | 0*) die "JOBS must be a positive number, not '$jobs'" ;; esac

echo "commit $(git rev-parse --short HEAD 2>/dev/null || echo unknown)"
stage dependencies conf/install-deps.sh --tests && $run
echo "$summary"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
