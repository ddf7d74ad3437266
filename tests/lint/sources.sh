#!/bin/sh
# sources.sh: prints the repository's C, Python and shell files, one a line, relative to its root. It
# leaves out hidden folders and build folders, and does not need git.
cd "$(dirname "$0")/../.." || exit 2
find . -mindepth 1 -type d \( -name '.*' -o -path ./build -o -exec test -e '{}/CMakeCache.txt' \; \) \
    -prune -o -type f \( -name '*.[ch]' -o -name '*.py' -o -name '*.sh' \) -printf '%P\n' | LC_ALL=C sort
