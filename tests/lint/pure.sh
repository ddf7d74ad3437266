#!/bin/sh
# pure.sh OBJECT...: fails if the objects call anything but each other and memory functions.
# Names that begin with two underscores are the compiler's own (sanitizers, popcount).
[ $# -gt 0 ] || { echo "usage: pure.sh OBJECT..." >&2; exit 2; }
symbols=$(readelf -sW "$@") || exit 1 # with SHERD_LTO nm does not show malloc
allowed='^(sherd_.*|mem(cpy|move|set|cmp)|strlen|abort|fprintf|stderr|_GLOBAL_OFFSET_TABLE_|__.*)$'
impure=$(echo "$symbols" | awk '$7 == "UND" && NF == 8 { print $8 }' | sort -u | grep -Ev "$allowed")
# shellcheck disable=SC2086 # a list of words
[ -z "$impure" ] || { echo "coord/ must not call:" $impure >&2; exit 1; }
