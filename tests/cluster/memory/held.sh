#!/bin/sh
# held.sh [--full]: the bytes that servers hold for each shard beside its key and payload stay within
# the limits of bench/held.sh. With --full it measures every code and size, and compares with Redis.
build=${SHERD_BUILD:?names the build folder}
[ "${1-}" = --full ] ||
    exec bench/held.sh --build "$build" --small --no-redis --codes 4+2 --sizes "64 1024"
if ! command -v redis-server >/dev/null; then
    echo "skipped: there is no redis-server; conf/install-deps.sh --compare installs it"
    exit 77
fi
exec bench/held.sh --build "$build"
