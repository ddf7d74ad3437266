#!/bin/sh
# format.sh: fails if clang-format would change a C file that is not in unlinted.txt.
# `clang-format-22 -i FILE` fixes it.
cd "$(dirname "$0")/../.." || exit 2
tests/lint/sources.sh | grep '\.[ch]$' | grep -vxFf tests/lint/unlinted.txt |
    nice -n 19 xargs clang-format-22 --dry-run --Werror
