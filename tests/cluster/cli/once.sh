#!/bin/sh
# once.sh: exit code 0 means that a command happened, and no command happens twice.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 3 --code 2+1

echo '== a write whose answer is lost is reported, not repeated'
answer_lost() {
    LD_LIBRARY_PATH=$SHERD_BUILD/tests LD_PRELOAD=libuncertain.so \
        ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 "$@"
}
echo file >"$work/value"
expect 4 answer_lost "$sherd" set k word;                  says "may or may not"
expect 0 sherd get k;                                      prints word
expect 4 answer_lost "$sherd" set k --file "$work/value";  says "may or may not"
expect 4 answer_lost "$sherd" mset k 1 other 2;            prints "1 of 2 keys set"
expect 4 answer_lost "$sherd" import "$work/value";        prints "FAILED: 1"
expect 1 answer_lost "$SHERD_BUILD/bench/sherd-bench" load --records 3 --json
prints '"UNCERTAIN":1'

echo '== an operand that looks like an option'
expect 0 sherd set k old
for words in 'set k -h' 'set k --help' 'set k --version' 'set -h v' 'set -h -h' 'set --file x -h' \
    'mset k 1 j -h' 'append k -h' 'cas k none -h' 'incr k -h' 'import x -h' 'ns drop x -h'; do
    # shellcheck disable=SC2086 # its words
    expect 2 sherd $words;                                 says "'--'"
done
expect 0 sherd get k;                                      prints old
expect 0 sherd set --help;                                 prints "usage: sherd set"
expect 0 sherd get k --help;                               prints "usage: sherd get"
expect 0 sherd set k -- -h
expect 0 sherd get k;                                      prints -h

begin_transfer() {
    expect 0 sherd mset from 100 to 100
    t=$(sherd txn begin) || fail "txn begin"
    expect 0 sherd txn "$t" set from 90
}
commit_fails_with() {
    expect "$1" sherd txn "$t" commit
    expect 0 sherd get from;                               prints 100
}

echo '== a step that is refused'
for words in 'txn @ set to -h' 'txn @ sett to 1' 'tnx @ set to 1' '@ set to 1' \
    '@ set to --version' 'txn @ get'; do
    begin_transfer
    # shellcheck disable=SC2046 # its words
    expect 2 sherd $(echo "$words" | sed "s|@|$t|")
    commit_fails_with 2
done

echo '== a step that is killed while it waits for another command'
begin_transfer
before=$(cksum <"$t")
exec 9<"$t"
flock 9
"$sherd" txn "$t" set to 110 9<&- &
step=$!
deadline=$(($(date +%s) + 30))
while [ "$(cksum <"$t")" = "$before" ] && [ "$(date +%s)" -lt $deadline ]; do sleep 0.02; done
kill -KILL $step
expect 137 wait $step
exec 9<&-
expect 0 sherd txn "$t" set note 'a later step does not hide it'
commit_fails_with 3

echo '== steps that run at the same time all count'
begin_transfer
steps=
for i in 1 2 3 4; do
    sherd txn "$t" set "key-$i" "$i" &
    steps="$steps $!"
done
for step in $steps; do expect 0 wait "$step"; done
expect 0 sherd txn "$t" commit
expect 0 sherd mget from key-1 key-2 key-3 key-4;          prints 90
