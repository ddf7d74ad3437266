#!/bin/sh
# harness.sh: a test that checks nothing itself still fails (lib.sh, process.h) if a command of it
# has leaked or crashed, a shard was wrong, or a server does not end. Nothing else would tell that
# they no longer notice.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/lib.sh"

culprit=$SHERD_BUILD/tests/culprit
# Each is a test of its own: its sanitizers are not to report to this one.
unset ASAN_OPTIONS UBSAN_OPTIONS
shell_test() { sh -c ". \"$(dirname "$0")/lib.sh\"; $1; true" 2>&1; }

echo '== a mistake of a command whose output is thrown away'
expect 0 shell_test "$culprit none 2>/dev/null"
expect 0 "$culprit" run none
for mistake in leak undefined abort; do
    expect 1 shell_test "$culprit $mistake 2>/dev/null"
    prints Sanitizer
    expect 1 "$culprit" run $mistake
    prints 'has crashed or leaked'
done

echo '== a wrong shard that was read round'
expect 1 shell_test "mkdir \$work/cluster; echo $left_out >\$work/cluster/node-0.log"
prints "$left_out"
expect 1 "$culprit" run "say:$left_out"
prints "$left_out"

echo '== a server that does not end'
printf '#!/bin/sh\nexec env --block-signal=TERM %s "$@"\n' "$SHERD_SERVER" >"$work/deaf"
chmod +x "$work/deaf"
expect 1 shell_test "cluster_up --nodes 2 --code 1+1; node kill 1; SHERD_SERVER=$work/deaf; node start 1"
prints 'node 1 has not ended in order'
