#!/bin/sh
# image_faults.sh memory|disk: a node whose image is of no use begins empty, is rebuilt, and never
# brings back an older value.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/restart/images.sh
. "$(dirname "$0")/images.sh"
store=$1

is_rebuilt_after() { # TEXT
    start_node 2 "$1"
    file_says "$(log 2)" 'rebuild: '
    settle
    for file in "$(image 2)" "$(image 2).new"; do [ ! -e "$file" ] || fail "$file is left"; done
    expect 0 sherd -n fast verify "$work/files"
}

SHERD_SERVER=$(faulty "$SHERD_SERVER")
cluster_in_memory "$store" 3 1+2
random_files "$work/files" 20 100000
expect 0 sherd -n fast import "$work/files"

echo '== an image that was loaded is copied back'
stop_nodes 2
cp "$(image 2)" "$work/old"
start_node 2 ': loaded '
settle
random_files "$work/files" 20 100000
expect 0 sherd -n fast import "$work/files"
stop_nodes 2
cp "$work/old" "$(image 2)"
is_rebuilt_after 'an old copy'

echo '== a kill after loading leaves nothing to load'
stop_nodes 2
start_node 2 ': loaded '
node kill 2
is_rebuilt_after ' serves '

echo '== its end is missing'
stop_nodes 2
truncate -s -8 "$(image 2)"
is_rebuilt_after 'damaged or incomplete'

echo '== it is that of another node'
stop_nodes 1
cp "$(image 1)" "$work/other"
start_node 1 ': loaded '
settle
stop_nodes 2
cp "$work/other" "$(image 2)"
is_rebuilt_after 'of another node'

echo '== max_memory has become too small'
stop_nodes 2
cp "$cluster/node-2.conf" "$work/conf"
sed -i 's/^max_memory.*/max_memory = "2MiB"/' "$cluster/node-2.conf"
"$SHERD_SERVER" --config "$cluster/node-2.conf" 2>"$work/small" &
file_says "$work/small" ' serves '
kill -KILL $!
wait
grep -q 'larger than max_memory' "$work/small" || fail "the image was loaded"
cp "$work/conf" "$cluster/node-2.conf"

echo '== save_memory = false'
echo 'save_memory = False' >>"$cluster/node-2.conf"
is_rebuilt_after ' serves '
stop_nodes 2
[ ! -e "$(image 2)" ] || fail "an image was saved"
cp "$work/conf" "$cluster/node-2.conf"
is_rebuilt_after ' serves '
[ "$store" = memory ] || exit 0 # the faults below would hit a disk store first

echo '== the disk is full'
echo 'ENOSPC fdatasync' >"$work/fault"
stop_nodes 2
rm "$work/fault"
grep -q 'cannot be saved: No space' "$(log 2)" || fail "the log does not say why"
is_rebuilt_after ' serves '

echo '== a kill while it saves'
echo 'hang fdatasync' >"$work/fault"
kill -TERM "$(pid_of 2)"
until_it_works test -e "$(image 2).new"
node kill 2
rm "$work/fault"
is_rebuilt_after 'killed while it saved'

echo '== it is marked out meanwhile'
for number in 0 1; do
    echo 'vacate_after_ms = 3000' >>"$cluster/node-$number.conf"
    stop_nodes $number
    start_node $number ': loaded '
    settle
done
stop_nodes 2
is_marked_out() { grep -q 'node 2 loses' "$(log 0)" "$(log 1)"; }
until_it_works is_marked_out
random_files "$work/files" 20 100000
expect 0 sherd -n fast import "$work/files"
is_rebuilt_after ': loaded '

echo '== a new cluster begins in the same folders'
stop_nodes 2
cp "$(image 2)" "$work/foreign"
cluster_in_memory memory 3 1+2
expect 0 sherd -n fast import "$work/files"
stop_nodes 2
cp "$work/foreign" "$(image 2)"
is_rebuilt_after 'of another cluster'

echo '== a full cache fits again, and evicts the loaded values for new ones'
cluster_up --nodes 1 --code 1+0 --max-memory 32MiB
expect 0 sherd ns create hot --kind cache
random_files "$work/many" 200 100000
expect 0 sherd -n hot import "$work/many" --prefix old/
stop_nodes 0
start_node 0 ': loaded '
expect 0 sherd -n hot scan old/
before=$(wc -l <"$out")
expect 0 sherd -n hot import "$work/many" --prefix new/
expect 0 sherd -n hot scan old/
[ $((2 * $(wc -l <"$out"))) -lt "$before" ] || fail "$(wc -l <"$out") of $before old values stay"

echo '== down loses what a cluster in memory has'
stop_servers
[ ! -e "$(image 0)" ] || fail "the image stays"
