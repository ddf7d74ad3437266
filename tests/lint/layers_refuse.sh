#!/bin/sh
# layers_refuse.sh: layers.sh accepts an allowed include, and fails on each kind of forbidden one.
check=$(cd "$(dirname "$0")" && pwd)/layers.sh
root=$(mktemp -d) || exit 2
trap 'rm -rf "$root"' EXIT

verdict_of() { # FILE HEADER
    rm -rf "${root:?}"/*
    (cd "$root" && mkdir -p ecc coord client server bench "$(dirname "$1")")
    echo "#include $2" >"$root/$1"
    if "$check" "$root" 2>/dev/null; then echo allowed; else echo refused; fi
}

while read -r file header expected; do
    [ "$(verdict_of "$file" "$header")" = "$expected" ] && continue
    echo "$header in $file is not $expected" >&2
    exit 1
done <<'ROWS'
client/engine/new.c "client/net/peers.h" allowed
client/net/new.c "client/engine/engine.h" refused
coord/membership/new.c "coord/operation/choose.h" allowed
coord/membership/new.c "coord/operation/writer.h" refused
server/keeper/new.c "server/store/store.h" refused
server/unlisted/new.c "client/base/log.h" refused
server/store/new.c "../service/service.h" refused
coord/base/new.c <time.h> refused
client/value/new.c <isa-l/crc.h> refused
ROWS
