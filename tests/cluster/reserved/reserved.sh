#!/bin/sh
# reserved.sh [--losses]: only gateways and administrators reach the reserved key space, nothing that
# is meant for ordinary keys touches it, and backups hold it. With --losses, it can be cleared on a
# full store, and 'recover --accept-loss' deletes what is lost of it.
# shellcheck disable=SC2154 # out and cluster are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

step() { expect 0 "$SHERD_BUILD/tests/reserved_keys" "$@"; }
step_as() {
    user=$1
    shift
    expect 0 env SHERD_CREDENTIAL="$cluster/$user.key" "$SHERD_BUILD/tests/reserved_keys" "$@"
}
prints_only() { [ "$(cat "$out")" = "$1" ] || fail "the output is not just '$1'"; }

if [ "${1-}" = --losses ]; then
    echo '== a full store takes claims'
    cluster_up --nodes 3 --code 2+1 --max-memory 16M
    step overflow default

    echo '== values on five nodes lose three more shards'
    cluster_up --nodes 6 --code 4+2 --store disk
    expect 0 sherd status --wait 60
    node kill 5
    step fill default
    for number in 0 3 4; do node kill $number; done
    rot 3
    node wipe 1
    node wipe 2
    expect 0 sherd cluster start --dir "$cluster"
    status_says '7 values LOST'
    expect 0 sherd scan --lost;                  says '7 LOST values of S3'
    accept_loss_until '"healthy":true'
    step be_empty default
    exit 0
fi

cluster_up --secure --nodes 3 --code 2+1
expect 0 sherd ns create red --max-value 10 --default-ttl 1000
expect 0 sherd config set enable_transactions no
for role in gateway writer; do
    expect 0 sherd user add "a-$role" --role $role --out "$cluster/a-$role.key"
done

echo "== the rules for ordinary keys do not apply, and others are kept out"
for ns in default red; do
    expect 0 sherd -n $ns set plain ordinary
    step_as a-gateway fill $ns
    step_as a-gateway transact $ns
    step_as a-writer be_denied $ns
    expect 0 sherd -n $ns get plain;             prints_only ordinary
    expect 0 sherd -n $ns scan;                  prints_only plain
    expect 0 sherd -n $ns del --prefix p --yes
    step_as a-gateway check $ns
done

echo '== a backup holds it, with what changes meanwhile'
expect 0 sherd ns create late
"$sherd" backup - | {
    dd bs=1 count=1 status=none
    "$SHERD_BUILD/tests/reserved_keys" fill late >&2
    cat
} >"$work/archive"
expect 3 sherd restore - <"$work/archive";       says 'has S3 buckets or objects'

echo '== the quota counts it, but takes claims'
expect 0 sherd ns create small --quota 64K
step_as a-gateway overflow small

cluster_up --nodes 3 --code 2+1
expect 0 sherd ns create small
expect 0 sherd restore - <"$work/archive"
for ns in default red late; do
    step check $ns
done
step be_empty small
