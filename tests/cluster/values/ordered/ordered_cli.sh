#!/bin/sh
# ordered_cli.sh: the order of a namespace, and what `scan` and `del --prefix` make of it.
# shellcheck disable=SC2154 # work and out are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

lists() {
    wanted=$1
    shift
    got=$(sherd "$@" | tr '\n' ' ')
    [ "$got" = "$wanted " ] || fail "sherd $*: '$got', not '$wanted'"
}

cluster_up --nodes 3 --code 2+1

expect 0 sherd ns show default --json;              prints '"ordered":true'
expect 0 sherd mset b/2 v a v b/1 v c/d/e v b0 v
lists 'a b/1 b/2 b0 c/d/e' scan
lists 'b/2 b0' scan --after b/1 --limit 2
lists 'a b/ b0 c/' scan --delimiter /
lists 'b0 c/' scan --delimiter / --after b/
expect 0 sherd scan c/ --delimiter / --json;        prints '"is_prefix":true'; prints '"c/d/"'
expect 2 sherd scan --delimiter '';                 says '1 to 255 bytes'
expect 0 sherd del --prefix b/
lists 'a b0 c/' scan --delimiter /

# ---- A cache is not ordered, until it is told to be ----
expect 0 sherd ns create hot --kind cache --json;   prints '"ordered":false'
expect 0 sherd -n hot mset x/2 v x/1 v w v
lists w -n hot scan w
expect 2 sherd -n hot scan --delimiter /;           says 'needs an ordered namespace'
expect 2 sherd ns set hot --ordered maybe;          says 'off or on'
expect 0 sherd ns set hot --ordered on --json;      prints '"ordered":true'
lists 'w x/1 x/2' -n hot scan
expect 0 sherd ns set hot --ordered off --json;     prints '"ordered":false'
lists w -n hot scan w
