#!/bin/sh
# `sherd accounting`, `tenant`, `credit`, `settle` and `cost`: what they print, what they refuse,
# and that a quote agrees with what the servers then charge.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

# Fails unless this Python expression is true of `j`, the JSON that the last command printed.
holds() {
    python3 -c "import json, sys; j = json.load(sys.stdin); sys.exit(not ($1))" <"$out" ||
        fail "not $1: $(head -c 600 "$out")"
}

cluster_up --secure --nodes 3 --code 2+1 --store disk
expect 0 sherd ns create photos
expect 0 sherd ns create logs --code 1+1 --default-ttl 2h
expect 0 sherd user add alice --role writer --out "$work/alice.key"

echo '== while accounting is off'
expect 0 sherd accounting show
prints 'accounting  off'
expect 3 sherd tenant create acme
expect 3 sherd cost quote --size 1MiB

echo '== prices'
expect 2 sherd accounting on --price-read=-1
expect 2 sherd accounting on --price-read 0.5
expect 3 sherd accounting on --price-read 1 --credential "$work/alice.key"
expect 0 sherd accounting on --price-mib-hour 1000 --price-write 7
prints '1000 per MiB-hour, 0 per read, 7 per write'
expect 0 sherd accounting on --price-read 2 --json
holds 'j["enabled"] and j["prices"] == {"mib_hour": 1000, "read": 2, "write": 7}'

echo '== quotes'
expect 0 sherd cost quote --size 1MiB --ttl 1h --code 4+2 --json
holds '(j["shard_bytes"], j["storage"], j["write"], j["total"]) == (1572864, 1500, 7, 1507)'
expect 0 sherd cost quote --size 1M -n logs --json
holds '(j["code"], j["ttl_ms"], j["total"]) == ("1+1", 7200000, 4007)'
expect 0 sherd cost quote --size 1M -n logs --ttl 0
prints '2000 per hour'
expect 0 sherd cost quote --size 9MiB --json
holds 'j["write"] == 4 * 7'
expect 2 sherd cost quote
expect 2 sherd cost quote --size 2GiB
expect 2 sherd cost quote --size 1 --code 4-2
says 'K+M'
expect 2 sherd cost quote --size 1 -n nothing
expect 1 sherd cost quote --size 1 --tenant nobody

echo '== tenants'
expect 2 sherd tenant
says 'create, list, show'
expect 2 sherd tenant create 'a"b'
expect 2 sherd tenant create acme --nodes 2-1
says 'such as 0,2,5-8'
expect 1 sherd tenant create acme --nodes 9
expect 1 sherd tenant create acme --namespaces nothing
expect 1 sherd tenant show acme
expect 0 sherd tenant create acme --namespaces 'photos, logs' --users alice --price-write 5 --json
holds 'sorted(j["namespaces"]) == ["logs", "photos"] and j["users"] == ["alice"]'
holds 'j["prices"] == {"mib_hour": 1000, "read": 2, "write": 5}'
expect 3 sherd tenant create acme
expect 3 sherd tenant create coop --namespaces photos
expect 0 sherd tenant create coop --nodes 1-2
prints 'nodes       1,2'
expect 2 sherd tenant set coop
expect 0 sherd tenant set coop --nodes '' --json
holds 'j["nodes"] == []'
expect 0 sherd tenant renew coop --price-mib-hour 9007199254740991
prints 'replaced by 2'
expect 2 sherd cost quote --size 1GiB --ttl 1h --tenant coop
says 'exceed'
expect 0 sherd tenant list --json
holds '[t["name"] for t in j["tenants"]] == ["acme", "coop"]'

echo '== credit'
for amount in 0 -5 1.5 ten 9007199254740992; do
    expect 2 sherd credit add acme "$amount"
done
expect 1 sherd credit add nobody 5
expect 2 sherd credit add acme 5 --reference ''
expect 0 sherd credit add acme 100000 --reference 'invoice 17'
expect 0 sherd credit add acme 100000 --reference 'invoice 17'
prints 'the balance of acme is 100000'
expect 3 sherd credit add acme 5 --reference 'invoice 17'
expect 0 sherd tenant statement acme --json
holds '[(e["kind"], e["amount"]) for e in j["entries"]] == [("pay_in", 100000)]'
expect 0 sherd tenant statement acme
prints 'acme:balance'
expect 2 sherd settle ''
expect 0 sherd settle
prints coop

echo "== a tenant's user sees its own account, and changes none"
export SHERD_CREDENTIAL="$work/alice.key"
expect 0 sherd tenant list --json
holds '[t["name"] for t in j["tenants"]] == ["acme"]'
expect 3 sherd credit add acme 1
expect 0 sherd cost quote --size 1MiB --ttl 10h -n photos --json
holds 'j["total"] == 15005'

echo '== the servers charge what the quote said'
head -c 1048576 /dev/urandom >"$work/value"
expect 0 sherd -n photos set big --file "$work/value" --ttl 10h
until_it_prints '"writes":1,' sherd cost show acme --json
# Servers round an expiry down, by less than a thousandth of the TTL.
holds '14989 <= 100000 - j["balance"] <= 15005 and j["escrow"] > 14900'
expect 0 sherd cost show acme
prints 'writes      1'

echo '== costs by key'
mkdir "$work/values"
head -c 3000 /dev/urandom | split -b 10 -a 3 - "$work/values/v"
expect 0 sherd -n logs import "$work/values"
expect 0 sherd -n photos mset "$(printf 'odd"\\\n.')" v "$(printf 'odd\377')" v
expect 0 sherd cost show acme --by-key --prefix big --json
holds '[(k["namespace"], k["shard_bytes"], k["per_hour"]) for k in j["keys"]] ==
    [("photos", 1572864, 1500)] and 15000 <= j["keys"][0]["cost"] + j["keys"][0]["escrow"] <= 15003'
expect 0 sherd cost show "$(printf ' acme\r')" --by-key --prefix odd --json
holds 'j["tenant"] == "acme"'
holds '[k.get("key") or k["key_base64"] for k in j["keys"]] == ["odd\"\\\n.", "b2Rk/w=="]'
expect 0 sherd cost show acme --by-key --limit 303 --json
holds 'len({k.get("key") for k in j["keys"]}) == len(j["keys"]) == 303 and not j["truncated"]'
expect 0 sherd cost show acme --by-key --limit 3
prints 'there are more keys'
[ "$(wc -l <"$out")" -eq 5 ] || fail "not one line for each key: $(cat "$out")"
expect 2 sherd cost show acme --limit 3
expect 2 sherd cost show acme --by-key --limit 100001
unset SHERD_CREDENTIAL

echo '== off again'
expect 0 sherd accounting off
expect 3 sherd cost show acme --by-key
expect 0 sherd tenant show acme --json
holds 'j["totals"]["paid_in"] == 100000'
