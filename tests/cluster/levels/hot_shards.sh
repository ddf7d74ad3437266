#!/bin/sh
# hot_shards.sh: copies in memory keep to their share, are never stale, and hide no damage.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

holds() { # a condition in Python on `hot`, the figures of the namespace
    curl -sS --noproxy '*' "http://127.0.0.1:$((base_port + 4))/nodes" | python3 -c '
import json, sys
stats = json.load(sys.stdin)["nodes"][0]["stats"]
hot = [ns.get("hot") for ns in stats["namespaces"] if ns["name"] == "warm"][0]
print(hot, "resident", stats["rss_bytes"], file=sys.stderr)
sys.exit(not eval(sys.argv[1]))' "$1"
}

has() { # KEY VALUE
    expect 0 sherd -n warm get "$1" --timeout 30000
    [ "$(cat "$out")" = "$2" ] || fail "$1 is '$(head -c 80 "$out")', and not '$2'"
}

SHERD_SERVER=$(faulty "$SHERD_SERVER")
cluster_up --nodes 1 --code 1+0 --store disk --max-memory 64MiB --gateway
expect 0 sherd ns create warm --hot 25% --code 1+0
mkdir "$work/files"
head -c 60000000 /dev/urandom | split -b 100000 -a 2 - "$work/files/"
expect 0 sherd -n warm import "$work/files"

echo '== four times the share is read'
for _ in 1 2; do expect 0 sherd -n warm verify "$work/files"; done
expect 0 holds '12 << 20 < hot["bytes"] <= hot["bytes_max"] <= 16 << 20 and hot["hits"] > 100'
cat "$err"

echo '== every kind of change is seen'
for i in 1 2 3; do
    expect 0 sherd -n warm set fruit "apple$i"
    for _ in 1 2 3 4; do has fruit "apple$i"; done
done
until_it_prints memory+disk sherd -n warm where fruit
expect 0 sherd -n warm append fruit s
has fruit apple3s
expect 0 sherd -n warm del fruit
expect 1 sherd -n warm get fruit

echo '== a failed sync takes the copies with it'
expect 0 sherd -n warm set fruit plum
has fruit plum
echo EIO >"$work/fault"
has_failed() { # a write that times out may not have reached the disk
    ! sherd -n warm set other thing --timeout 500 || fail "the disk does not fail"
    sherd status --json | grep '"fault":"'
}
until_it_works has_failed
rm "$work/fault"
until_it_works sherd -n warm set other thing
expect 0 sherd -n warm where fruit
! grep -q memory "$out" || fail "a copy has outlived the failure"
has fruit plum

echo '== the share shrinks, ends, and is kept over a restart'
expect 0 sherd -n warm verify "$work/files"
expect 0 sherd ns set warm --hot 5%
until_it_works holds '0 < hot["bytes"] <= 3400000'
expect 0 sherd ns set warm --hot 0
until_it_works holds 'hot is None'
expect 0 sherd ns set warm --hot 25%
expect 0 sherd config set scrub_rate 0 # so that its first round begins when it is wanted
node kill 0
node start 0
has fruit plum
until_it_prints memory+disk sherd -n warm where fruit

echo '== a full cache in memory makes way for the share'
expect 0 sherd ns create fast --kind cache --tier memory --code 1+0
fill_cache fast "$work/files"
grows() {
    sherd -n warm verify "$work/files" &&
        holds 'hot["bytes"] > 12 << 20 and hot["bytes"] + stats["store"]["memory"]["bytes"] < 36 << 20'
}
until_it_works grows
cat "$err"
expect 0 sherd -n fast set still works
expect 0 sherd ns drop fast
expect 0 sherd ns set warm --hot 50% # so that the next value needs to displace nothing

echo '== the scrub reads the disk, and not the copy'
printf 'MARKMARK%01000000d' 0 >"$work/marked"
expect 0 sherd -n warm set marked --file "$work/marked"
expect 0 sherd -n warm get marked
until_it_prints memory+disk sherd -n warm where marked
python3 - "$cluster"/node-0.state/store-0 <<'PY' || fail "the shard is not on disk"
import pathlib, sys
found = [(p, p.read_bytes().find(b"MARKMARK")) for p in pathlib.Path(sys.argv[1]).rglob("*") if p.is_file()]
found = [(p, at) for p, at in found if at >= 0]
for path, at in found:
    with open(path, "r+b") as file:
        file.seek(at)
        file.write(b"x")
sys.exit(not found)
PY
expect 0 sherd -n warm get marked
prints MARKMARK
expect 0 sherd config set scrub_rate 1GiB
until_it_works holds 'stats["store"]["damaged"]["shards"] == 1'
