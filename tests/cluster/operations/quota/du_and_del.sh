#!/bin/sh
# du_and_del.sh: `sherd du` counts what was written, also for a limited user and while a node is
# down; quotas are set and reported; `sherd del` deletes several keys, or exactly those of a prefix.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

# Prints the value of a Python expression, in which j is the result of `sherd du --json`.
du_says() {
    expression=$1
    shift
    sherd du --json "$@" | /usr/bin/python3 -c '
import json, sys
j = json.load(sys.stdin)
print(*eval(sys.argv[1]), "end")' "$expression"
}

# Answers the question of a command at a terminal.
answer() {
    reply=$1
    shift
    echo "$reply" | /usr/bin/python3 -c '
import os, pty, sys
sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))' "$sherd" "$@"
}

# Sets the keys PREFIX1 to PREFIXCOUNT in `logs` to 100 bytes.
fill() {
    # shellcheck disable=SC2046 # each word is an operand
    expect 0 sherd -n logs mset --timeout 30000 $(seq -f "$1%.0f $(printf '%0100d' 0)" "$2")
}

cluster_up --nodes 3 --code 2+1 --store disk --sync 1s --max-disk 256MiB --secure
expect 0 sherd ns create logs --quota 1MiB;    prints '1024 KiB'
expect 0 sherd ns create hot --kind cache --json; prints '"quota_bytes":0'
expect 2 sherd ns set logs --quota much;       says 'must be a size'
expect 0 sherd user add writer --role writer --ns logs --out "$work/writer.key"
expect 0 sherd -n hot set k value
fill old/ 600
fill older 20

echo '== du'
totals='j["total"].values()'
until_it_prints '620 62000 93000 True end' du_says "$totals" -n logs
expect 0 du_says '[(n["name"], n["tier"], n["quota_bytes"]) for n in j["namespaces"]]'
prints "('default', 'disk', 0) ('logs', 'disk', 1048576) ('hot', 'memory', 0) end"
expect 0 du_says '[0 < n["disk"]["capacity_bytes"] <= 256 << 20 for n in j["nodes"]]'
prints 'True True True end'
expect 0 sherd du;                             prints 'logs       store  disk            620'
expect 0 du_says '[n["name"] for n in j["namespaces"]]' --credential "$work/writer.key"
[ "$(cat "$out")" = 'logs end' ] || fail "a limited user sees $(cat "$out")"
sherd -n absent du >"$out" 2>"$err" && fail "du of a namespace that does not exist"
says 'absent'

echo '== status says when a store has reached its quota'
expect 0 sherd ns set logs --quota 62000 --json; prints '"quota_bytes":62000'
status_says "namespace 'logs' has reached 100% of its quota"
expect 0 sherd status --wait 60 --json;        prints '"at_quota":["logs"]'

echo '== del, in a namespace that is at its quota'
expect 2 sherd del;                            says 'KEY is missing'
expect 2 sherd -n logs del --prefix '';        says 'must not be empty'
expect 2 sherd -n logs del old/1 --prefix old; says 'not both'
expect 2 sherd -n logs del old/1 '';           says 'the key is empty'
expect 0 sherd -n logs del old/1 old/2;        prints 'ok: 2 keys deleted'
expect 1 sherd -n logs del old/2 old/3;        prints '1 key deleted, 1 not found'; says 'old/2'
expect 1 sherd -n logs del old/3
expect 2 answer n -n logs del --prefix old/;   prints "'old/' in the namespace 'logs'"
expect 0 answer y -n logs del --prefix old/60; prints 'ok: 2 keys deleted'
expect 0 sherd -n logs del --prefix old/ --json --timeout 30000 --credential "$work/writer.key"
prints '"deleted":595,"not_found":0,"failed":0'
sherd -n hot del k other --credential "$work/writer.key" >"$out" 2>"$err" &&
    fail "a limited user has deleted the keys of others"
prints '0 keys deleted, 2 failed'
expect 0 sherd -n logs del --prefix old/;      prints 'ok: 0 keys deleted'
until_it_prints '20 2000 3000 True end' du_says "$totals" -n logs
expect 0 sherd status --wait 60 --json;        prints '"at_quota":[]'

echo '== du estimates while a node is down'
node kill 2
until_it_prints '20 2000 2000 False end' du_says "$totals" -n logs
expect 0 sherd du;                             prints '~20'; prints '2  does not answer'
