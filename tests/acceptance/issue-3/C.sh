#!/bin/sh
# C.sh: the figures of the long run: schedules, steps, virtual hours, faults by kind; coverage of
# coord and ecc; states of the model; minutes and operations of chaos, all linearizable. What only
# computes runs beside the chaos, which is about time that passes.
# preset: release
set -u
logs=$(mktemp -d) || exit 2
trap 'rm -rf "$logs"' EXIT
failed=0
(
    chrt --idle --pid 0 "$(exec sh -c 'echo $PPID')"
    code=0
    for run in "tests/simulation/run.sh --long" "tests/model/run.sh --long" tests/coverage.sh; do
        echo "== $run"
        $run || code=1
    done
    exit $code
) >"$logs/computed" 2>&1 &
echo "== tests/chaos/long.sh"
tests/chaos/long.sh || failed=1
wait $! || failed=1
cat "$logs/computed"
exit $failed
