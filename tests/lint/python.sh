#!/bin/sh
# python.sh: runs flake8 on the Python files that are not in unlinted_python.txt, and mypy on those of
# them that are not tests. That list names the files that predate these checks.
cd "$(dirname "$0")/../.." || exit 2
files=$(tests/lint/sources.sh | grep '\.py$' | grep -vxFf tests/lint/unlinted_python.txt)
failed=0

echo "$files" | nice -n 19 xargs -r /usr/bin/python3 -m flake8 || failed=1
# Files in different folders may have the same name, so each gets a run of its own.
echo "$files" | grep -v '^tests/' |
    nice -n 19 xargs -r -n 1 /usr/bin/python3 -m mypy --cache-dir "${SHERD_BUILD:-build}/mypy" || failed=1
exit $failed
