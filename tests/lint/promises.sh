#!/bin/sh
# promises.sh: every test that the table of promises in docs/testing.md names is one that tests/run.sh
# runs by default, and every promise names one.
set -u
cd "$(dirname "$0")/.." || exit 2
build=${SHERD_BUILD:?names the build folder}
known=$(ctest --test-dir "$build" -N 2>&1 | sed -n 's/^ *Test *#[0-9]*: //p')

cells=$(sed -n '/^| promise |/,/^$/p' ../docs/testing.md | sed '1,2d;/^$/d' | awk -F'|' '{ print $3 }')
[ "$(echo "$cells" | wc -l)" -ge 20 ] || { echo "no table of promises in docs/testing.md" >&2; exit 1; }
failed=0
if echo "$cells" | grep -qv '`.*`'; then
    echo "a promise in docs/testing.md names no test" >&2
    failed=1
fi
for name in $(echo "$cells" | grep -o '`[^`]*`' | tr -d '`' | sort -u); do
    if echo "$known" | grep -qxF "$name"; then continue; fi
    echo "docs/testing.md promises a test that the default run lacks: $name" >&2
    failed=1
done
exit $failed
