#!/bin/sh
# upgrade_store_6.sh: a cluster of store format 6 (tests/fixtures/make_store_6.sh) opens whole, at
# other ports, and its backup is restored into a new cluster.
. tests/cluster/s3/s3.sh
. tests/fixtures/values.sh

has_data() {
    has default small apple
    has default empty ''
    has default expiring later
    has paid receipt kept
    has_file default medium
    has_file default large
    has_file packed compressed
    expect 1 sherd get deleted
    expect 0 sherd attrs medium
    prints kind=numbers

    # The fixture's upload has been idle since it was made.
    gateway_up --s3 127.0.0.1:0 --redis 127.0.0.1:0 --s3-upload-idle 36500d
    expect 0 s3_python tests/fixtures/objects.py check "http://127.0.0.1:$(gateway_port s3)"
    expect 0 redis-cli -p "$REDIS_PORT" "$@" hmget basket apples pears
    [ "$(xargs <"$out")" = '3 5' ] || fail "the hash has $(cat "$out")"
    gateways_down || exit 1
}

tar -C "$work" --no-same-owner -xzf tests/fixtures/store-6.tar.gz || fail "no fixture"
make_values "$work"
cluster=$work/cluster port=$(random_port)
export SHERD_CONF="$cluster/cluster.conf"
sed -i "s|ROOT|$work|" "$cluster"/*.conf
for number in 0 1 2 3; do sed -i "s|:2390$number\"|:$((port + number))\" |" "$SHERD_CONF"; done
rm "$cluster/gateway.conf"
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd status --wait 60

echo '== values, objects, the hash, and the memory image'
# shellcheck source=/dev/null
. "$cluster/s3.env"
has_data --user admin --pass "$(password_in "$cluster/admin.key")"
has cache herb mint
expect 0 sherd config get transaction_timeout
prints 17
! grep 'rebuild: \|damaged\|erases' "$cluster"/node-*.log || fail "a store was not taken as it is"

echo '== the users, and a ledger that goes on'
expect 3 sherd --credential "$cluster/mallory.key" get small
expect 3 sherd --credential "$cluster/alice.key" get small
until_it_prints '"balance":995' sherd tenant show acme --json
expect 0 sherd credit add acme 1000 --reference invoice-17 # which was paid in before
expect 0 sherd --credential "$cluster/alice.key" -n paid set receipt kept
until_it_prints '"balance":990' sherd tenant show acme --json
expect 0 sherd ledger verify
stop_servers --purge
cluster=

echo '== the backup'
cluster_up --nodes 3 --code 2+1 --store disk
expect 0 sherd restore "$work/backup"
s3_user tester --role admin
export AWS_ACCESS_KEY_ID="$access_key" AWS_SECRET_ACCESS_KEY="$secret_key"
has_data
