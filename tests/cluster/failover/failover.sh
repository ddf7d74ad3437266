#!/bin/sh
# failover.sh folder|etcd: another server takes over from a keeper that is paused, stopped or killed.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../harness/lib.sh"
backend="keeper_dir = \"$work/keeper\""
if [ "$1" = etcd ]; then
    # shellcheck source=tests/cluster/harness/etcd.sh
    . "$here/../harness/etcd.sh"
    etcd_up 1
    backend="etcd = \"$etcd_urls\""
fi
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/servers.sh"

describe ours 4+2 6 "$backend"
start_all
expect 0 sherd status --wait 60
status_says '"can_fail_over":true' --json
prints "\"backend\":\"$1\""
expect 0 sherd set fruit cherry

echo '== the keeper is paused, and resumes after its successor has made a map'
keeper_is_not none
paused=$keeper
signal STOP "$paused"
keeper_is_not "$paused"
expect 0 sherd ns set default --max-value 1MiB --timeout 30000
maps=$(grep -c 'keeper: map [0-9]*:' "$(log_of "$paused")")
signal CONT "$paused"
file_says "$(log_of "$paused")" 'the keeper no more'
expect 0 sherd status --wait 60
[ "$(grep -c 'keeper: map [0-9]*:' "$(log_of "$paused")")" = "$maps" ] || fail "it has made a map"
twice=$(grep -ho 'keeper: map [0-9]*:' "$work"/ours-*.log | sort | uniq -d)
[ -z "$twice" ] || fail "made twice: $twice"

echo '== the keeper stops in order, and its successor has its node rebuilt'
keeper_is_not none
stopped=$keeper
stop "$stopped"
keeper_is_not "$stopped"
start "$stopped"
expect 0 sherd status --wait 60
expect 0 sherd get fruit
prints cherry

echo '== the keeper and another node die, and a cache takes writes again'
expect 0 sherd ns create pages --kind cache --timeout 30000
keeper_is_not none
killed=$keeper
crash "$killed"
crash $(((killed + 1) % 6))
expect 0 sherd -n pages set home '<html>' --timeout 60000
expect 0 sherd -n pages get home
prints '<html>'
expect 0 sherd get fruit --timeout 30000
prints cherry
