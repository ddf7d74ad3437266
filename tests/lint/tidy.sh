#!/bin/sh
# tidy.sh [FILE...]: runs clang-tidy on these C files, or on all that are not in unlinted.txt. That
# list names the files that predate the linter; findings in its headers do not count either.
# The compiler's options come from $SHERD_BUILD, which is build/dev unless set.
set -u
cd "$(dirname "$0")/../.." || exit 2
linted=$(tests/lint/sources.sh | grep '\.[ch]$' | grep -vxFf tests/lint/unlinted.txt)
filter=$(echo "$linted" | sed 's|.*|{"name":"/&"}|' | paste -sd,)
# shellcheck disable=SC2046 # a list of names
[ $# -gt 0 ] || set -- $(echo "$linted" | grep '\.c$')

# It only computes, so it gives way to the tests with deadlines that run beside it.
printf '%s\n' "$@" | nice -n 19 xargs -n 1 -P "${JOBS:-$(nproc)}" clang-tidy --quiet \
    -p "${SHERD_BUILD:-build/dev}" --header-filter='.*' --line-filter="[$filter]" \
    --extra-arg=-fno-caret-diagnostics
