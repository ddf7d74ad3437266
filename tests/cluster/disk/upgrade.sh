#!/bin/sh
# upgrade.sh: a cluster of store format 4 (tests/fixtures/make_store_4.sh) opens and reads back
# whole, at other addresses, and again after it was written in the present formats.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/fixtures/values.sh
. "$(dirname "$0")/../../fixtures/values.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../harness/by_hand.sh"

reads_back_whole() {
    has default small apple
    has default empty ''
    has default expiring later
    has cache herb mint
    has_file default medium
    has_file default large
    has_file packed compressed
    expect 1 sherd get deleted
    expect 0 sherd ttl expiring
    ! grep -q never "$out" || fail "the expiry is lost"
}

tar -C "$work" --no-same-owner -xzf "$(dirname "$0")/../../fixtures/store-4.tar.gz" || fail "no fixture"
make_values "$work"
export SHERD_CONF="$work/conf"
configuration "$work" 127.0.95.2 "$(random_port)" >"$SHERD_CONF"

serve "$SHERD_CONF" --self 0 --keeper-dir "$work/keeper"
serve "$SHERD_CONF" --self 1
serve "$SHERD_CONF" --self 2
expect 0 sherd status --wait 60
reads_back_whole
expect 1 sherd get expired
expect 0 sherd ns show cache --json
prints '"tier":"disk"'
! grep 'rebuild: \|damaged\|erases' "$work/log" || fail "a store was not taken as it is"
expect 0 sherd set new pear --attr kind=fruit
expect 0 sherd touch large --ttl 1h
stop_all

echo '== once more, without one node'
serve "$SHERD_CONF" --self 0 --keeper-dir "$work/keeper"
serve "$SHERD_CONF" --self 1
reads_back_whole
has default new pear
expect 0 sherd attrs new
prints kind=fruit
stop_all
