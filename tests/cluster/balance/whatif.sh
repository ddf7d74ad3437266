#!/bin/sh
# whatif.sh [stop|lose]: what `sherd whatif` predicts is what then happens to reads, writes and
# data. With an argument, it tries nodes and pairs of five, with and without the keeper, each on a
# new cluster.
#
# For `stop`, only node 0 can be the keeper, and it cannot write maps until the first moment has been
# examined. For `lose`, every node can be the keeper.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

spaces='default|
mirror|--code 1+2
memory|--code 2+1 --tier memory'
[ $# -eq 0 ] || spaces="$spaces
even|--code 2+2
strict|--code 2+1 --min-shards 3
lax|--code 3+2 --min-shards 3
cache|--code 3+2 --kind cache
plain|--code 2+0 --kind cache"
names=$(echo "$spaces" | cut -d '|' -f 1)

# Enough keys that each pair of nodes shares some of them in every namespace.
mkdir "$work/values"
for i in $(seq 48); do printf '%03000d' "$i" >"$work/values/$i"; done
cd "$work" || exit 2

cat >"$work/impatient" <<SCRIPT
#!/bin/sh
grep -q '^vacate_after_ms' "\$2" || echo 'vacate_after_ms = 2000' >>"\$2"
exec "$SHERD_SERVER" "\$@"
SCRIPT
chmod +x "$work/impatient"
SHERD_SERVER=$work/impatient

can_read() { sherd -n "$1" verify values --timeout "$2" >/dev/null 2>&1; }
can_write() { sherd -n "$1" import values --prefix new/ --timeout "$2" >/dev/null 2>&1; }

begin() {
    cluster_up "$@" --nodes 5 --code 3+2 --store disk
    echo "$spaces" | sed 1d | while IFS='|' read -r name options; do
        # shellcheck disable=SC2086 # a list of words
        expect 0 sherd ns create "$name" $options
    done || exit 1
    for name in $names; do until_it_works sherd -n "$name" import values; done
    expect 0 sherd status --wait 60
}

# Leaves lines "NAME AT_ONCE LATER" in $work/fates, and checks the exit code against them.
predict() {
    code=0
    sherd whatif "$1" "$2" --json --timeout 5000 >"$work/forecast" || code=$?
    python3 -c '
import json, sys
for ns in json.load(sys.stdin)["namespaces"]:
    waits = ns["pauses"] and ns["at_once"] == "works"
    print(ns["name"], "pauses" if waits else ns["at_once"], ns["later"])' <"$work/forecast" >"$work/fates"
    [ "$(cut -d ' ' -f 1 "$work/fates")" = "$names" ] || fail "a namespace is not judged"
    if grep -Eqv ' (works|pauses) works$' "$work/fates"; then wanted=5; else wanted=0; fi
    [ $code -eq $wanted ] || fail "exit code $code for $(cat "$work/forecast")"
    echo "== $1 $2: $(tr '\n' ';' <"$work/fates")"
}

fate_of() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/fates"; }

# COLUMN: what should work must do so first, so that what fails afterwards is not merely slow.
observe() {
    for name in $names; do
        case $(fate_of "$name" "$1") in
        works) until_it_works can_write "$name" 5000; until_it_works can_read "$name" 5000 ;;
        read_only | pauses) until_it_works can_read "$name" 5000 ;;
        esac
    done
    : >"$work/surprises"
    for name in $names; do
        case $(fate_of "$name" "$1") in
        read_only | pauses) ! can_write "$name" 700 || echo "$name can be written" ;;
        unreadable | lost) ! can_read "$name" 700 || echo "$name can be read" ;;
        esac >>"$work/surprises" &
    done
    wait
    [ ! -s "$work/surprises" ] || fail "column $1: $(cat "$work/surprises")"
}

has_lost_data() {
    sherd -n "$1" verify values --json --timeout 700 | grep -qE '"outcome":"(LOST|NOT_FOUND)"'
}

try() {
    nodes=$(echo "$2" | tr , ' ')
    if [ "$1" = stop ]; then begin --one-keeper; else begin; fi
    predict "$1" "$2"
    keeper_dir=$(sed -n 's/^keeper_dir = "\(.*\)".*/\1/p' "$cluster/node-0.conf")
    [ "$1" = lose ] || keeper_writes "$keeper_dir" no
    for id in $nodes; do node kill "$id"; done
    if [ "$1" = stop ]; then
        observe 2
        keeper_writes "$keeper_dir" yes
    fi
    if grep -q '"marks_out":true' "$work/forecast"; then
        for id in $nodes; do # a new keeper has never heard them
            status_says "\"id\":$id,[^}]*\"state\":\"\\(out\\|unheard\\)\"" --json
        done
    fi
    observe 3
    for id in $nodes; do [ "$1" = stop ] || node wipe "$id"; done
    for id in $nodes; do node start "$id"; done
    for name in $names; do
        if [ "$(fate_of "$name" 3)" = lost ]; then
            until_it_works has_lost_data "$name"
        else
            until_it_works can_read "$name" 5000
        fi
    done
}

end() {
    stop_servers --purge
    rm -rf "$cluster"
}

if [ $# -ne 0 ]; then
    for set in ${2:-0 3 0,2 1,2 3,4}; do
        try "$1" "$set"
        end
    done
    exit 0
fi

try stop 1,2
printf 'default works works\nmirror unreadable works\nmemory lost lost\n' |
    cmp -s - "$work/fates" || fail "other fates than the codes give: $(cat "$work/fates")"
