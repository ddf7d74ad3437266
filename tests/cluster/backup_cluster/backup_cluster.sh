#!/bin/sh
# A full backup has the users, settings, pools, caches, tenants and ledger, so that applications go
# on with a new cluster as they are. It undoes no revocation, and keeps its secrets to itself.
# shellcheck disable=SC2154 # out, err, work and cluster are lib.sh's
set -u
. tests/cluster/harness/lib.sh
export no_proxy='*'
archive=$work/archive

notes() { grep -qF -- "$1" "$err" || fail "no notice says '$1'"; }
as() { user=$1; shift; sherd "$@" --credential "$work/$user.key"; }
field() { python3 -c "import json, sys; j = json.load(sys.stdin); print($1)" <"$out"; }
s3_keys() { sed -n 's/^export AWS_[A-Z_]*KEY[_ID]*=//p' "$cluster/s3.env" | paste -sd:; }

s3() { # KEYS PATH CURL_OPTION...
    keys=$1 url=$(sed -n 's/^export AWS_ENDPOINT_URL=//p' "$cluster/s3.env")/$2
    shift 2
    curl -sf --aws-sigv4 aws:amz:us-east-1:s3 -u "$keys" \
        -H x-amz-content-sha256:UNSIGNED-PAYLOAD "$@" "$url"
}

redis_as() { # USER COMMAND...: signs in at the gateway, whose port is the fourth of two nodes
    user=$1
    shift
    REDISCLI_AUTH=$(sed -n 's/.*password = "\(.*\)"/\1/p' "$work/$user.key") \
        redis-cli -e -p $((base_port + 3)) --user "$user" "$@"
}

new_cluster() {
    [ -z "$cluster" ] || stop_servers --purge
    cluster_up --code 1+0 "$@"
}

new_cluster --secure --gateway --nodes 2
old_s3_keys=$(s3_keys)
mkdir "$work/keys"
cp -p "$cluster"/*.key "$work/keys"
expect 0 s3 "$old_s3_keys" docs -X PUT
expect 0 s3 "$old_s3_keys" docs/contract -X PUT -d signed
expect 0 sherd config set transaction_timeout 7s
expect 0 sherd config set log_level debug --node 1
expect 0 sherd pool create fast --nodes 1 --policy random
expect 0 sherd ns create gone
expect 0 sherd ns drop gone # so that the numbers of the others will differ
expect 0 sherd ns create photos --pool fast
expect 0 sherd ns create sessions --kind cache --default-ttl 600
for user in alice bob carol; do
    expect 0 sherd user add $user --role writer --out "$work/$user.key"
done
expect 0 sherd user revoke bob
expect 0 sherd accounting on --price-write 5 --timeout 30s
expect 0 sherd tenant create acme --users alice --namespaces photos --nodes 1 --timeout 30s
expect 0 sherd credit add acme 1000 --reference invoice-1 --timeout 30s
until_it_works as alice -n photos set cat tabby
until_it_prints '"balance":995' sherd tenant show acme --json
expect 0 sherd ledger verify --json
head=$(field 'j["head"]')
expect 0 sherd user rotate gateway --out "$work/gateway.key"

echo '== only its owner may read a file with secrets'
umask 022
sherd backup - >"$archive" 2>"$err" || fail "no backup"
notes 'it holds secret keys'
[ "$(stat -c %a "$archive")" = 600 ] || fail "others may read the archive"
expect 0 sherd backup "$work/photos" -n photos --json; prints '"users":0,"has_secrets":false'

echo '== a cluster without keys does not get the users'
new_cluster --nodes 1
expect 0 sherd accounting on --timeout 30s
expect 0 sherd restore "$archive";              notes 'anybody could read their secrets'
notes 'this cluster has a ledger of its own'
notes 'the pool fast is not restored'
notes 'the setting log_level of node 1'
expect 0 sherd user list
! grep alice "$out" || fail "a user was restored"
expect 0 sherd -n photos get cat;               prints tabby

echo '== a cluster with other keys gets all, at the second attempt'
new_cluster --secure --gateway --nodes 2
head -c -1 "$archive" | sherd restore - 2>"$err" && fail "a cut was not noticed"
expect 3 sherd accounting on;                   says 'is being restored'
expect 0 sherd restore "$archive";              notes 'the user admin is not restored'
new_key=$(sed -n 's/.*need the line: //p' "$err")
[ "$(s3_keys)" = "$old_s3_keys" ] || fail "s3.env does not have the restored keys"
until_it_works s3 "$old_s3_keys" docs/contract; prints signed
until_it_works redis_as carol ping;             prints PONG
redis_as bob ping 2>&1 | grep -q WRONGPASS || fail "a revoked password was not refused"
python3 - "$work/alice.key" "$new_key" >"$work/edited.key" <<'PYTHON'
import re, sys
print(re.sub('cluster-key = ".*"', lambda _: sys.argv[2], open(sys.argv[1]).read()))
PYTHON
chmod 600 "$work/edited.key"
expect 0 as edited -n photos get cat;           prints tabby
expect 0 sherd config get transaction_timeout;  prints 7
expect 0 sherd config get log_level --node 1;   prints debug
expect 0 sherd pool show fast;                  prints random; prints photos
expect 0 sherd ns show sessions;                prints cache; prints ' 600 s '
expect 0 sherd tenant show acme --json
[ "$(field 'j["balance"], j["users"], j["namespaces"], j["nodes"]')" = \
    "995 ['alice'] ['photos'] []" ] || fail "the tenant differs: $(cat "$out")"
expect 0 sherd credit add acme 1000 --reference invoice-1 --timeout 30s
expect 0 as edited -n photos set dog collie
until_it_prints '"balance":990' sherd tenant show acme --json
expect 0 sherd ledger verify --head "$head"

echo '== a restore undoes no revocation'
expect 0 sherd user revoke alice
expect 0 sherd del -n photos cat dog
expect 0 s3 "$old_s3_keys" docs/contract -X DELETE
expect 0 sherd restore "$archive";              notes 'the user alice is not restored'
expect 3 as edited -n photos get cat

echo '== with the old keys of the servers, key files work as they are'
new_cluster --secure --nodes 2 --store disk
stop_servers
cp -p "$work/keys"/*.key "$cluster"
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd restore "$archive"
expect 0 as alice -n photos get cat;            prints tabby
expect 3 as bob -n photos get cat
expect 0 as gateway -n photos get cat
expect 3 sherd -n photos get cat --credential "$cluster/gateway.key"
