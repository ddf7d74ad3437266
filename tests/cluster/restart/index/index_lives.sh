#!/bin/sh
# index_lives - the ordered index of both tiers has every key after a restart, after it was switched
# off and on, after a planned move, and on disk after a kill. At 1+0 no other node makes up for a
# key that is missing. The keys are long, and too many for the buffer before the index's file.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

# Writes 2000 keys that begin with $1 to both namespaces.
add_keys() {
    prefix=$(printf '%s%0900d/' "$1" 0)
    for ns in default fast; do
        (cd "$work/files" && sherd -n "$ns" import --prefix "$prefix" -- * >/dev/null) ||
            fail "import into $ns"
    done
    seq -w 2000 | sed "s|^|$prefix|" >>"$work/keys"
}

lists_all() {
    until_it_works sherd -n "$1" scan
    cmp -s "$out" "$work/keys" || fail "$1 lists other keys than were written"
}

both_list_all() {
    lists_all default
    lists_all fast
}

cluster_up --nodes 1 --code 1+0 --store disk
expect 0 sherd ns create fast --tier memory
mkdir "$work/files"
for name in $(seq -w 2000); do echo value >"$work/files/$name"; done
add_keys a
add_keys b
both_list_all

echo "== a restart with a memory image"
expect 0 sherd cluster stop 0 --dir "$cluster"
expect 0 sherd cluster start 0 --dir "$cluster"
both_list_all

echo "== writes while the index is off"
for ns in default fast; do expect 0 sherd ns set "$ns" --ordered off; done
add_keys c
for ns in default fast; do expect 0 sherd ns set "$ns" --ordered on; done
both_list_all

echo "== every slot moves"
expect 0 sherd cluster add --dir "$cluster"
expect 0 sherd node drain 0
both_list_all

echo "== a kill"
expect 0 sherd ns drop fast --yes
expect 0 sherd cluster kill 1 --dir "$cluster"
expect 0 sherd cluster start 1 --dir "$cluster"
lists_all default
