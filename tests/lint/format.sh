#!/bin/sh
# format.sh: fails if clang-format would change a C file. `clang-format -i FILE` fixes it.
cd "$(dirname "$0")/../.." || exit 2
tests/lint/sources.sh | grep '\.[ch]$' | nice -n 19 xargs clang-format --dry-run --Werror
