#!/bin/bash
# tidy.sh [--deep] [FILE...]: runs clang-tidy on these C files, or on all that are not in
# unlinted.txt. That list names the files that predate the linter; findings in its headers do not
# count either. The static analyzer follows 10,000 steps from each function. With --deep it follows
# its own default of 225,000, which takes much longer.
# The compiler's options come from $SHERD_BUILD, which is build/dev unless set.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 2
unlinted=tests/lint/unlinted.txt
steps=10000
if [ "${1:-}" = --deep ]; then
    steps=225000
    shift
fi
# shellcheck disable=SC2046 # a list of names
[ $# -gt 0 ] || set -- $(tests/lint/sources.sh | grep '\.c$' | grep -vxFf $unlinted)

# clang-tidy's own filters keep a finding in an old header if one of its notes is in a new file.
report_findings() {
    awk -F: '
    function is_unlinted(path) {
        while (!(path in unlinted)) if (!sub(/^[^\/]*\//, "", path)) return 0
        return 1
    }
    NR == FNR { unlinted[$0]; next }
    /: (warning|error): / { hidden = is_unlinted($1) && !/: error: /; if (!hidden) failed = 1 }
    !hidden { print }
    END { exit failed }' $unlinted -
}

# Fewer page faults: malloc takes huge pages, and keeps them.
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=0x1000000

# It only computes, so it gives way to the tests with deadlines that run beside it.
tests/lint/tidy_jobs.py "${SHERD_BUILD:-build/dev}" "$@" |
    nice -n 19 xargs -r -L 1 -P "${JOBS:-$(nproc)}" clang-tidy-22 --quiet \
    --header-filter='.*' --warnings-as-errors='-*' \
    --extra-arg=-Xclang --extra-arg=-analyzer-config --extra-arg=-Xclang \
    --extra-arg=max-nodes=$steps --extra-arg=-fno-caret-diagnostics --extra-arg=-std=gnu23 |
    report_findings
